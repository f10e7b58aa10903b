#include "net/peer_dial.hpp"

#include "net/dns/lookup.hpp"
#include "tests/catch.hpp"
#include "tests/unit/net/mock_name.hpp"
#include "tests/unit/net/peer_mesh.hpp"

using namespace zabd;
using namespace zabd::net;
using waiting::kOutOfReach;

namespace {

struct Dial {
    Dial(PeerMesh& mesh, const std::string& host, std::uint16_t port, std::chrono::milliseconds timeout = kOutOfReach,
         KnownAddresses known_addresses = {})
        : Dial(mesh, {{host, port}}, timeout, std::move(known_addresses)) {}
    Dial(PeerMesh& mesh, const std::vector<wire::Endpoint>& targets, std::chrono::milliseconds timeout = kOutOfReach,
         KnownAddresses known_addresses = {})
        : known(std::move(known_addresses)),
          dial(std::make_unique<PeerDial>(mesh.io, known, targets, timeout, tls, [this](const DialOutcome& done) {
              outcome = done;
              dial.reset();  // allowed
          })) {}
    ~Dial() {
        if (outcome && outcome->socket.descriptor >= 0) ::close(outcome->socket.descriptor);
    }

    KnownAddresses known;
    const PeerTls tls;
    std::optional<DialOutcome> outcome;
    std::unique_ptr<PeerDial> dial;
};

}  // namespace

TEST_CASE("a server is reached by its address and by its name", "[net][peers]") {
    const auto host = GENERATE(as<std::string>(), "127.0.0.1", "localhost");
    CAPTURE(host);
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    Dial dial(mesh, host, port);
    CHECK_FALSE(dial.outcome);  // not from within the call
    auto accepted = mesh.accept(acceptor);
    REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
    CHECK(dial.outcome->socket.descriptor >= 0);
    CHECK(dial.outcome->socket.address == "127.0.0.1");
    CHECK(dial.outcome->socket.port == port);
}

TEST_CASE("what a name means is looked up anew, and remembered", "[net][peers]") {
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    const MockName name("127.0.0.9");
    name.resolve_then_set("127.0.0.1");
    const Dial first(mesh, name.text, port);  // falls back on the old address if the machine stalls
    REQUIRE(mesh.until(
        [&] { return dns::last_good_answer(name.text) == dns::Addresses{asio::ip::address_v4::loopback()}; }));
    const Dial dial(mesh, name.text, port);
    REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
    CHECK(dial.outcome->socket.address == "127.0.0.1");
}

TEST_CASE("a name that cannot be resolved means what it meant before, if anything", "[net][peers]") {
    const std::string name(70, 'x');  // too long for a name server to be asked
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    Dial without(mesh, name, port);
    REQUIRE(mesh.until([&] { return without.outcome.has_value(); }));
    CHECK(without.outcome->socket.descriptor < 0);
    CHECK_FALSE(without.outcome->refused);
    CHECK_THAT(without.outcome->error, Catch::Matchers::StartsWith("the name " + name + " does not resolve: "));
    const MockName known("127.0.0.9 127.0.0.1");
    known.resolve_then_set(GENERATE("", "failing", "silent"));
    Dial dial(mesh, known.text, port);
    auto accepted = mesh.accept(acceptor);
    REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
    CHECK(dial.outcome->socket.descriptor >= 0);
}

TEST_CASE("a server that has moved is found where it dialled us from", "[net][peers]") {
    const std::string name(70, 'x');
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    SECTION("its name is not there yet") {
        Dial dial(mesh, name, port, kOutOfReach, {.dialled_from = {{name, "127.0.0.1"}}});
        auto accepted = mesh.accept(acceptor);
        REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
        CHECK(dial.outcome->socket.address == "127.0.0.1");
    }
    SECTION("its name means the old address, where nobody answers") {
        tcp::acceptor old{mesh.io, tcp::v4()};
        old.bind({asio::ip::make_address("127.0.0.9"), port});
        old.listen(0);  // what comes beyond the first one is not answered
        tcp::socket first{mesh.io}, second{mesh.io};
        first.connect(old.local_endpoint());
        second.async_connect(old.local_endpoint(), [](const auto&) {});
        const MockName stale("127.0.0.9");
        Dial dial(mesh, stale.text, port, kOutOfReach, {.dialled_from = {{stale.text, "127.0.0.1"}}});
        auto accepted = mesh.accept(acceptor);
        REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
        CHECK(dial.outcome->socket.address == "127.0.0.1");
    }
}

TEST_CASE("a port where nobody listens refuses", "[net][peers]") {
    PeerMesh mesh;
    Dial dial(mesh, "127.0.0.1", free_port());
    REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
    CHECK(dial.outcome->socket.descriptor < 0);
    CHECK(dial.outcome->refused);
    CHECK_THAT(dial.outcome->error, Catch::Matchers::EndsWith(": Connection refused"));
}

TEST_CASE("an attempt that is given up is not heard of", "[net][peers]") {
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    for (const auto* host : {"127.0.0.1", "localhost"}) {
        Dial dial(mesh, host, port);
        mesh.run_for(GENERATE(0ms, 1ms));
        if (dial.outcome) continue;
        dial.dial.reset();
        mesh.run_for(20ms);
        CHECK_FALSE(dial.outcome);
    }
}

TEST_CASE("a server that does not answer costs the timeout and no more", "[net][peers]") {
    PeerMesh mesh;
    const auto port = free_port();
    asio::io_context others;
    tcp::acceptor acceptor{others, tcp::v4()};
    acceptor.bind({asio::ip::make_address("127.0.0.1"), port});
    acceptor.listen(0);  // what comes beyond the first one is not answered
    std::vector<std::unique_ptr<Dial>> dials;
    const auto began = std::chrono::steady_clock::now();
    for (int i = 0; i < 4; ++i) dials.push_back(std::make_unique<Dial>(mesh, "127.0.0.1", port, 100ms));
    const auto& last = dials.back()->outcome;
    REQUIRE(mesh.until([&] { return last.has_value(); }));
    CHECK(last->socket.descriptor < 0);
    CHECK_FALSE(last->refused);
    CHECK(last->error == "127.0.0.1:" + std::to_string(port) + ": no answer");
    CHECK(std::chrono::steady_clock::now() - began >= 90ms);
}

TEST_CASE("a server with several addresses is reached at the one that answers", "[net][peers]") {
    const auto dead = GENERATE(as<std::string>(), "127.0.0.9", std::string(70, 'x'));
    const auto alive = GENERATE(as<std::string>(), "127.0.0.1", "localhost");
    CAPTURE(dead, alive);
    PeerMesh mesh;
    const auto port = free_port();
    auto acceptor = mesh.listen(port);
    Dial dial(mesh, {{dead, free_port()}, {alive, port}});
    REQUIRE(mesh.until([&] { return dial.outcome.has_value(); }));
    CHECK(dial.outcome->socket.descriptor >= 0);
    CHECK(dial.outcome->socket.port == port);
}
