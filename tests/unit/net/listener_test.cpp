#include "net/listener.hpp"

#include "tests/catch.hpp"
#include "tests/unit/net/mock_name.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <sys/resource.h>
#include <unistd.h>

#include <vector>

using namespace zabd;
using namespace zabd::net;
namespace asio = boost::asio;
using asio::ip::tcp;
using waiting::run_until;

namespace {

/// The process may open no descriptor more while this lives.
class NoDescriptors {
public:
    NoDescriptors() {
        REQUIRE(::getrlimit(RLIMIT_NOFILE, &before_) == 0);
        const int lowest_free = ::dup(0);
        REQUIRE(lowest_free >= 0);
        ::close(lowest_free);
        auto lowered = before_;
        lowered.rlim_cur = static_cast<rlim_t>(lowest_free);
        REQUIRE(::setrlimit(RLIMIT_NOFILE, &lowered) == 0);
    }
    ~NoDescriptors() { ::setrlimit(RLIMIT_NOFILE, &before_); }
    NoDescriptors(const NoDescriptors&) = delete;
    NoDescriptors& operator=(const NoDescriptors&) = delete;

private:
    rlimit before_{};
};

}  // namespace

TEST_CASE("a listener hands over descriptors with the peer's address", "[net][listener]") {
    asio::io_context io{1};
    std::vector<Accepted> accepted;
    auto listener = Listener::open(io, "localhost", 0, 16, [&](Accepted one) { accepted.push_back(std::move(one)); });
    REQUIRE(listener);
    asio::io_context clients;
    tcp::socket client{clients};
    tcp::resolver resolver{clients};
    client.connect(*resolver.resolve("localhost", std::to_string((*listener)->port())).begin());
    REQUIRE(run_until(io, [&] { return accepted.size() == 1; }));
    CHECK(accepted[0].port == client.local_endpoint().port());
    CHECK(accepted[0].address == client.local_endpoint().address().to_string());
    CHECK(accepted[0].ipv6 == client.local_endpoint().address().is_v6());
    ::close(accepted[0].descriptor);
}

TEST_CASE("a name that does not resolve is an error, or is waited for", "[net][listener]") {
    asio::io_context io{1};
    const std::string name(70, 'x');  // too long for a name server to be asked
    const auto refused = Listener::open(io, name, 2181, 16, [](const Accepted&) {});
    REQUIRE_FALSE(refused);
    CHECK_THAT(refused.error().where, Catch::Matchers::StartsWith("cannot listen on " + name + ":2181: "));
    const auto waits = Listener::open_when_resolved(io, name, 2181, 16, [](const Accepted&) {});
    REQUIRE(waits);
    REQUIRE(run_until(io, [&] { return !(*waits)->listen_error().where.empty(); }));
    CHECK((*waits)->listen_error().where == refused.error().where);
    CHECK_FALSE((*waits)->listens());
    CHECK((*waits)->port() == 2181);
    const auto listens = Listener::open_when_resolved(io, "localhost", 0, 16, [](const Accepted&) {});
    REQUIRE(listens);
    REQUIRE(run_until(io, [&] { return (*listens)->listens(); }));
    CHECK((*listens)->listen_error().where.empty());
    CHECK((*listens)->port() != 0);
}

TEST_CASE("a listener has all addresses of its name that are this machine's", "[net][listener]") {
    asio::io_context io{1};
    const MockName name("fe80::1 127.0.0.2 127.0.0.3");  // the first cannot be bound without an interface
    std::vector<std::string> reached;
    const auto open = GENERATE(&Listener::open, &Listener::open_when_resolved);
    const auto listener = open(io, name.text, 0, 16, [&](const Accepted& one) {
        reached.push_back(local_end_of(Descriptor(one.descriptor)).address);
    });
    REQUIRE(listener);
    REQUIRE(run_until(io, [&] { return (*listener)->listens(); }));
    for (const auto* address : {"127.0.0.2", "127.0.0.3"}) {
        tcp::socket client{io};
        client.connect({asio::ip::make_address(address), (*listener)->port()});
        CHECK(run_until(io, [&] { return !reached.empty() && reached.back() == address; }));
    }

    const MockName overlapping("127.0.0.4 127.0.0.3");
    CHECK(check_listening(overlapping.text, (*listener)->port()).in_use);
    CHECK_FALSE(listen_on(overlapping.text, (*listener)->port(), 16));
}

TEST_CASE("without descriptors waiting connections are closed, and accepting goes on later", "[net][listener]") {
    asio::io_context io{1};
    std::vector<Accepted> accepted;
    auto listener = Listener::open(io, "127.0.0.1", 0, 16, [&](Accepted one) { accepted.push_back(std::move(one)); });
    REQUIRE(listener);
    const tcp::endpoint endpoint{asio::ip::make_address("127.0.0.1"), (*listener)->port()};
    asio::io_context clients;
    tcp::socket shed{clients, tcp::v4()};
    tcp::socket patient{clients, tcp::v4()};
    shed.non_blocking(true);
    {
        const NoDescriptors none;
        boost::system::error_code ignored;
        shed.connect(endpoint, ignored);
        boost::system::error_code read;
        char byte = 0;
        REQUIRE(run_until(io, [&] {
            shed.read_some(asio::buffer(&byte, 1), read);
            return read == asio::error::eof || read == asio::error::connection_reset;
        }));
        CHECK(accepted.empty());
    }
    patient.connect(endpoint);
    REQUIRE(run_until(io, [&] { return accepted.size() == 1; }));
    ::close(accepted[0].descriptor);
}
