#include "tests/catch.hpp"
#include "tests/timings.hpp"
#include "tests/unit/net/peer_mesh.hpp"
#include "wire/quorum.hpp"

namespace zabd::net {
namespace {

std::string first_packet(wire::PacketType type, bool zabd) {
    std::string bytes;
    wire::encode(bytes, wire::QuorumPacket{type, Zxid{}, encoded_info(wire::LearnerInfo{.server = 4, .zabd = zabd})});
    return bytes;
}

/// Server 2 follows server 3, which the test plays.
struct FollowerWithObserverPort {
    FollowerWithObserverPort() {
        mesh.configure_observer_port(port);
        mesh.start(2).dial_leader(ServerId{3});
        own_link.emplace(mesh.accept(leader));
        REQUIRE(mesh.until([&] { return !mesh.heard[2].opened.empty(); }));
    }

    PeerMesh mesh;
    std::uint16_t port = free_port();
    tcp::acceptor leader = mesh.listen(mesh.quorum_port(3));
    std::optional<tcp::socket> own_link;
    std::string info = first_packet(wire::PacketType::kObserverInfo, false);
};

TEST_CASE_METHOD(FollowerWithObserverPort, "an observer's link is passed on while the leader is", "[net][peers]") {
    auto observer = mesh.connect(port);
    for (const char byte : info) {
        PeerMesh::write(observer, {&byte, 1});
        mesh.run_for(1ms);
    }
    auto relayed = mesh.accept(leader);
    CHECK(mesh.read(relayed, info.size()) == info);
    PeerMesh::write(relayed, "LEADERINFO");
    CHECK(mesh.read(observer, 10) == "LEADERINFO");
    CHECK(mesh.heard[2].opened.size() == 1);

    SECTION("the leader closes it") { relayed.close(); }
    SECTION("the follower loses its leader") { own_link.reset(); }
    CHECK(mesh.is_closed(observer));
}

TEST_CASE_METHOD(FollowerWithObserverPort, "a leader waits for an observer that does not read", "[net][peers]") {
    auto observer = mesh.connect(port);
    PeerMesh::write(observer, info);
    auto relayed = mesh.accept(leader);
    const std::string chunk(1 << 20, 's');
    std::size_t sent = 0;
    for (int round = 0; round < 200; ++round) {
        boost::system::error_code full;
        sent += relayed.write_some(asio::buffer(chunk), full);
        mesh.run_for(1ms);
    }
    CHECK(sent < 50 * chunk.size());  // what the system's buffers hold
    std::string received;
    CHECK(mesh.until([&] { return Loopback::read_some(observer, received) && received.size() == sent; }));
}

TEST_CASE_METHOD(FollowerWithObserverPort, "no voter and no zabd server is passed on", "[net][peers]") {
    auto other = mesh.connect(port);
    PeerMesh::write(other, GENERATE(first_packet(wire::PacketType::kFollowerInfo, false),
                                    first_packet(wire::PacketType::kObserverInfo, true)));
    CHECK(mesh.is_closed(other));
    CHECK(mesh.heard[2].warnings.at(0).kind == PeerWarning::Kind::kNotAServer);
}

TEST_CASE("without a leader of its own, a server takes observers like any learner", "[net][peers][timed]") {
    PeerMesh mesh;
    const auto port = free_port();
    mesh.configure_observer_port(port);
    std::optional taken = mesh.listen(port);
    mesh.start(2);
    REQUIRE(mesh.until([&] { return !mesh.heard[2].warnings.empty(); }));
    CHECK(mesh.heard[2].warnings.front().kind == PeerWarning::Kind::kCannotListen);
    CHECK(mesh[2].listen_error().empty());
    taken.reset();
    const auto began = timings::Clock::now();
    tcp::socket observer{mesh.io};
    REQUIRE(mesh.until([&] {
        boost::system::error_code refused;
        observer.close();
        observer.connect({asio::ip::address_v4::loopback(), port}, refused);
        return !refused;
    }));
    timings::record_since("net: a freed observer port is opened", began, PeerLinksOptions{}.redial_max + 100ms);
    CHECK(mesh.until([&] { return mesh.heard[2].link(false) != LinkId::kNone; }));
}

}  // namespace
}  // namespace zabd::net
