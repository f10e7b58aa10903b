// A leader with a ZooKeeper follower: its local sessions (Z-68), its limit for packets, and versions that are too old.
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "wire/packet_splitter.hpp"

namespace zabd::core::test {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::PacketType;

/// Server 3 leads a new ensemble. The test plays the voter 2; the voter 1 and the observer 4 are away.
class OverZooKeeper {
public:
    explicit OverZooKeeper(const Options& options = default_options())
        : server(as_member(options), {Instant(Millis(1000)), WallTime{}},
                 {.elsewhere = [this](Output& output, const std::string& bytes) { listen(output, bytes); },
                  .stepped = {}}) {
        for (int round = 0; round < 100 && server.core().inspect().status().state != ServerState::kLeading; ++round) {
            const auto vote = wire::encoded_notification({.leader = 3, .zxid = 0, .round = 1, .epoch = 0});
            for (const auto from : {1, 2}) server.step(ElectionFrame{ServerId(from), vote});
            server.advance(Millis(50));
        }
        server.step(PeerOpened{kLink, false});
        say(PacketType::kFollowerInfo, Zxid{}, encoded_info(wire::LearnerInfo{.server = 2}));
        say(PacketType::kAckEpoch, Zxid{}, Bytes::copy_of(wire::encoded(std::int32_t{0})));
        say(PacketType::kAck, Zxid::of(1, 0));
        REQUIRE(server.core().inspect().status().serving);
    }

    /// Forwards a request, and acknowledges its transaction. Returns the error of that.
    ErrorCode forward(SessionId session, OpCode op, const std::string& body = {}, bool acknowledges = true) {
        say(PacketType::kRequest, kZxidUnknown, wire::encoded_request({session, 1, op, body}));
        const auto proposal = last_proposal_;
        if (acknowledges) say(PacketType::kAck, proposal.zxid);
        wire::Decoder in(proposal.data.view());
        wire::TxnHeader header;
        wire::decode(in, header);
        return header.type == OpCode::kError ? wire::decoded<wire::ErrorTxn>(in.rest())->error : ErrorCode::kOk;
    }
    ErrorCode create(SessionId session, wire::CreateMode mode = wire::CreateMode::kPersistentSequential,
                     std::string_view data = "") {
        return forward(session, OpCode::kCreate, wire::encoded(Server::create_request("/n", mode, data)));
    }
    ErrorCode open(SessionId session) {
        return forward(session, OpCode::kCreateSession, wire::encoded(std::int32_t{10'000}));
    }

    static SessionId session_of(std::uint64_t server) { return static_cast<SessionId>(server << 56 | 7); }

private:
    static constexpr LinkId kLink{1};

    static Options as_member(Options options) {
        options.zab.self = ServerId{3};
        options.zab.membership = zab::Membership({ServerId{1}, ServerId{2}, ServerId{3}}, {ServerId{4}});
        return options;
    }
    void say(PacketType type, Zxid zxid, Bytes data = {}) {
        std::string bytes;
        wire::encode(bytes, wire::QuorumPacket{type, zxid, std::move(data)});
        server.step(PeerBytes{kLink, bytes});
    }
    void listen(Output& output, const std::string& bytes) {
        if (const auto* close = std::get_if<CloseLink>(&output)) closed_because = close->reason;
        const auto* send = std::get_if<SendToPeer>(&output);
        if (send) splitter_.feed(std::string_view(bytes).substr(send->begin, send->size));
        while (auto packet = splitter_.next())
            if (packet->type == PacketType::kProposal) last_proposal_ = std::move(*packet);
    }

    wire::PacketSplitter splitter_{1 << 20};
    wire::QuorumPacket last_proposal_;

public:
    std::string closed_because;
    Server server;
};

TEST_CASE("a local session may write, and own ephemerals once it is global", "[core][ensemble][mixed]") {
    OverZooKeeper leader;
    const auto session = OverZooKeeper::session_of(GENERATE(2, 4));
    CHECK(leader.create(session) == ErrorCode::kOk);
    CHECK(leader.create(session, wire::CreateMode::kEphemeral) == ErrorCode::kSessionExpired);
    const auto multi = wire::encoded(wire::MultiHeader{OpCode::kCreate, false, ErrorCode::kSystemError}) +
                       wire::encoded(Server::create_request("/e", wire::CreateMode::kEphemeralSequential)) +
                       wire::encoded(wire::kMultiEnd);
    CHECK(leader.forward(session, OpCode::kMulti, multi) == ErrorCode::kSessionExpired);
    CHECK(leader.open(session) == ErrorCode::kOk);
    CHECK(leader.create(session, wire::CreateMode::kEphemeral) == ErrorCode::kOk);
    leader.server.core().check_invariants();
}

TEST_CASE("a session that has ended is not taken for a local one", "[core][ensemble][mixed]") {
    OverZooKeeper leader;
    const auto session = OverZooKeeper::session_of(2);
    REQUIRE(leader.open(session) == ErrorCode::kOk);
    const bool applied = GENERATE(false, true);
    REQUIRE(leader.forward(session, OpCode::kCloseSession, {}, applied) == ErrorCode::kOk);
    CHECK(leader.create(session) == ErrorCode::kSessionExpired);
}

TEST_CASE("a session of another voter is not taken for a local one", "[core][ensemble][mixed]") {
    OverZooKeeper leader;
    CHECK(leader.create(OverZooKeeper::session_of(GENERATE(1, 3))) == ErrorCode::kSessionExpired);
}

TEST_CASE("no transaction is proposed that would end a ZooKeeper member's link", "[core][ensemble][mixed]") {
    auto options = default_options();
    options.zab.zookeeper.txn_bytes_max = 5000;
    OverZooKeeper leader(options);
    const auto session = OverZooKeeper::session_of(2);
    CHECK(leader.create(session, {}, std::string(5000, 'd')) == ErrorCode::kMarshallingError);
    CHECK(leader.create(session, {}, std::string(4900, 'd')) == ErrorCode::kOk);
}

TEST_CASE("ZooKeeper 3.4 is refused by name, in the election and as a learner", "[core][ensemble][mixed]") {
    OverZooKeeper leader;
    const auto vote = wire::encoded_notification({.leader = 1, .zxid = 0, .round = 1, .epoch = 0, .version = 1});
    leader.server.step(ElectionFrame{ServerId{1}, std::string_view(vote).substr(0, 40)});
    CHECK(leader.server.count(Event::Kind::kPeerLacksFeature, "server=1 runs ZooKeeper 3.4") == 1);

    const auto info = encoded_info(wire::LearnerInfo{.server = 1});
    std::string bytes;
    wire::encode(bytes,
                 wire::QuorumPacket{PacketType::kFollowerInfo, Zxid{}, Bytes::copy_of(info.view().substr(0, 12))});
    leader.server.step(PeerOpened{LinkId{2}, false});
    leader.server.step(PeerBytes{LinkId{2}, bytes});
    CHECK_THAT(leader.closed_because, Catch::Matchers::ContainsSubstring("(server=1) runs ZooKeeper 3.4"));
    CHECK(leader.server.core().inspect().status().serving);
}

}  // namespace
}  // namespace zabd::core::test
