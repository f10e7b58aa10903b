// A member under a ZooKeeper leader: writes that the leader cannot parse (Z-84) or take, and its local sessions.
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "wire/packet_splitter.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core::test {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::PacketType;

/// Server 1 of three, up to date under server 2, which the test plays. One client has a session.
class UnderZooKeeper {
public:
    /// With a key in `first_leader`, server 2 is zabd.
    explicit UnderZooKeeper(const wire::LeaderInfo& first_leader = {}) {
        follow(2, 1, first_leader);
        client = server.connect();
        client.id = wire::decode_request(sent.back().data.view())->session;
        commit(0, Zxid::of(1, 1), OpCode::kCreateSession, wire::encoded(std::int32_t{10'000}));
        REQUIRE(server.connect_reply(client.connection));
    }

    /// Server 3, a ZooKeeper server, leads the next epoch.
    void fail_over() {
        server.step(PeerClosed{leader_link_});
        follow(3, 2, {});
    }

    void propose(Xid xid, Zxid zxid, OpCode type, const std::string& body) {
        const wire::TxnHeader header{.session = client.id, .xid = xid, .zxid = zxid, .time_ms = 0, .type = type};
        say(PacketType::kProposal, zxid, Bytes::copy_of(wire::encoded(header) + body));
    }
    void commit(Xid xid, Zxid zxid, OpCode type, const std::string& body) {
        propose(xid, zxid, type, body);
        say(PacketType::kCommit, zxid);
    }

    std::vector<wire::QuorumPacket> sent;  // to the leader

private:
    static Options options() {
        auto options = default_options();
        options.zab.membership = zab::Membership({ServerId{1}, ServerId{2}, ServerId{3}});
        return options;
    }
    void follow(int leader, Epoch epoch, const wire::LeaderInfo& info) {
        const auto last = server.core().inspect().zxid_applied();
        for (const int from : {2, 3}) {
            const auto state = from == leader ? wire::PeerState::kLeading : wire::PeerState::kFollowing;
            const auto vote = wire::encoded_notification({.state = state,
                                                          .leader = leader,
                                                          .zxid = static_cast<std::int64_t>(last.value),
                                                          .round = epoch,
                                                          .epoch = epoch});
            server.step(ElectionFrame{ServerId(from), vote});
        }
        leader_link_ = LinkId{epoch};
        server.step(PeerOpened{leader_link_, true});
        say(PacketType::kLeaderInfo, start_of(epoch), encoded_info(info));
        say(PacketType::kDiff, last);
        say(PacketType::kNewLeader, start_of(epoch));
        say(PacketType::kUpToDate, kZxidUnknown);
    }
    void say(PacketType type, Zxid zxid, Bytes data = {}) {
        std::string bytes;
        wire::encode(bytes, wire::QuorumPacket{type, zxid, std::move(data)});
        server.step(PeerBytes{leader_link_, bytes});
    }
    void listen(Output& output, const std::string& bytes) {
        const auto* send = std::get_if<SendToPeer>(&output);
        if (send) splitter_.feed(std::string_view(bytes).substr(send->begin, send->size));
        while (auto packet = splitter_.next()) sent.push_back(std::move(*packet));
    }

    LinkId leader_link_{};
    wire::PacketSplitter splitter_{1 << 20};

public:
    Server server{
        options(),
        {Instant(Millis(1000)), WallTime{}},
        {.elsewhere = [this](Output& output, const std::string& bytes) { listen(output, bytes); }, .stepped = {}}};
    Server::Session client;
};

TEST_CASE("an error that repeats the last zxid is answered in its turn, and not logged", "[core][ensemble][mixed]") {
    UnderZooKeeper member;
    auto& server = member.server;
    for (const Xid xid : {1, 2, 3}) server.ask(member.client, xid, OpCode::kDelete, wire::VersionedRequest{"/x", -1});
    member.commit(1, Zxid::of(1, 2), OpCode::kError, wire::encoded(ErrorCode::kNoNode));
    member.sent.clear();
    member.propose(2, Zxid::of(1, 2), OpCode::kError, wire::encoded(ErrorCode::kMarshallingError));
    REQUIRE(member.sent.size() == 1);
    CHECK(std::pair(member.sent[0].type, member.sent[0].zxid) == std::pair(PacketType::kAck, Zxid::of(1, 2)));
    member.commit(3, Zxid::of(1, 3), OpCode::kError, wire::encoded(ErrorCode::kNoNode));

    for (const auto error : {ErrorCode::kNoNode, ErrorCode::kMarshallingError, ErrorCode::kNoNode})
        CHECK(server.next(member.client).header.error == error);
    CHECK(server.core().inspect().status().serving);
    CHECK(server.core().inspect().status().counters.proposals_received == 3);
}

TEST_CASE("no other transaction may repeat a zxid, and no error an earlier one", "[core][ensemble][mixed]") {
    UnderZooKeeper member;
    member.commit(1, Zxid::of(1, 2), OpCode::kError, wire::encoded(ErrorCode::kNoNode));
    SECTION("another transaction") {
        member.propose(0, Zxid::of(1, 2), OpCode::kCreateSession, wire::encoded(std::int32_t{10'000}));
    }
    SECTION("an earlier zxid") { member.propose(2, Zxid::of(1, 1), OpCode::kError, wire::encoded(ErrorCode::kNoNode)); }
    CHECK_FALSE(member.server.core().inspect().status().serving);
}

TEST_CASE("a write that ZooKeeper cannot parse is not sent to it", "[core][ensemble][mixed]") {
    UnderZooKeeper member;
    member.sent.clear();
    const auto ask = [&](OpCode op, const std::string& body) {
        member.server.send(member.client.connection, wire::encoded(wire::RequestHeader{1, op}) + body);
    };
    SECTION("a multi whose create has no ACL") {
        ask(OpCode::kMulti, wire::encoded(wire::MultiHeader{OpCode::kCreate, false, ErrorCode::kSystemError}) +
                                wire::encoded(wire::CreateRequest{"/x", "", std::nullopt, {}}) +
                                wire::encoded(wire::kMultiEnd));
    }
    SECTION("a multi whose create has unknown flags, or those of a TTL") {
        const auto mode = static_cast<wire::CreateMode>(GENERATE(-1, 5, 6, 9));
        ask(OpCode::kMulti, wire::encoded(wire::MultiHeader{OpCode::kCreate, false, ErrorCode::kSystemError}) +
                                wire::encoded(Server::create_request("/x", mode)) + wire::encoded(wire::kMultiEnd));
    }
    SECTION("an operation of ClickHouse Keeper") {
        ask(OpCode::kCreateIfNotExists, wire::encoded(Server::create_request("/x")));
    }
    SECTION("a request that is cut short") {
        ask(GENERATE(OpCode::kCreate, OpCode::kSetData, OpCode::kMulti, OpCode::kReconfig), "ab");
    }
    SECTION("a request above its jute.maxbuffer") {
        const std::string data(wire::kZookeeperTxnBytesMax, 'd');
        ask(OpCode::kCreate, wire::encoded(Server::create_request("/x", {}, data)));
    }
    CHECK(member.sent.empty());
    CHECK(member.server.next(member.client).header.error == ErrorCode::kMarshallingError);
}

// ZooKeeper records no attachments, so the member cannot tell whether the client has moved, and retries nothing for it.
TEST_CASE("a write with a Keeper operation is not sent again to a new ZooKeeper leader", "[core][ensemble][keeper]") {
    UnderZooKeeper member({.secret = ClusterSecret{1}, .mixed = true, .recorded = {1, 1}});
    const auto writes_sent = [&] {
        return std::ranges::count(std::exchange(member.sent, {}), PacketType::kRequest, &wire::QuorumPacket::type);
    };
    member.sent.clear();
    member.server.ask(member.client, 1, OpCode::kCreateIfNotExists, Server::create_request("/keeper"));
    REQUIRE(writes_sent() == 1);

    member.fail_over();
    REQUIRE(member.server.core().inspect().status().leader == ServerId{3});
    CHECK(writes_sent() == 0);
    CHECK(member.server.closed(member.client));
}

TEST_CASE("a session that its leader opens twice stays open", "[core][ensemble][mixed]") {
    UnderZooKeeper member;
    member.commit(0, Zxid::of(1, 2), OpCode::kCreateSession, wire::encoded(std::int32_t{10'000}));
    CHECK(member.server.core().inspect().status().sessions == 1);
    CHECK(member.server.data_of(member.client, "/zookeeper"));
}

}  // namespace
}  // namespace zabd::core::test
