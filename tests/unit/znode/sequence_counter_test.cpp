#include "znode/sequence_counter.hpp"

#include "leader.hpp"
#include "tests/catch.hpp"

namespace zabd::znode {
namespace {

/// Has the node /a, which had so many children.
struct AgedLeader : Leader {
    explicit AgedLeader(std::int32_t creations) {
        NodeRecord record;
        record.id = NodeId::kRoot;
        auto tree = Tree::empty();
        REQUIRE(tree.restore(record, {}));
        record.id = NodeId{2};
        record.parent = NodeId::kRoot;
        record.name = "a";
        record.creations = creations;
        REQUIRE(tree.restore(record, {}));
        state = State({}, std::move(tree));
    }
    OperationResult create_numbered() { return create("/a/s", wire::CreateMode::kPersistentSequential); }
    [[nodiscard]] std::int32_t count() const { return state.tree.find("/a")->creations(); }
    [[nodiscard]] unsigned percent() const {
        state.check_invariants();
        return state.tree.inventory().fullest_sequence().percent;
    }
};

}  // namespace

TEST_CASE("the last sequence number is given once, also in a multi and with creates in flight", "[znode][sequence]") {
    using enum wire::OpCode;
    AgedLeader leader(INT32_MAX - 1);
    const auto numbered = creation("/a/s", wire::CreateMode::kEphemeralSequential);
    leader.propose(kMulti, MultiBody().add(kCreate, numbered).add(kCreate, numbered).text());
    leader.apply_oldest();
    CHECK(leader.changes.results.at(1).error == wire::ErrorCode::kBadArguments);
    leader.propose(kCreate, wire::encoded(numbered));
    CHECK(leader.create_numbered().error == wire::ErrorCode::kBadArguments);
    CHECK(leader.remove("/a/s2147483646").error == wire::ErrorCode::kOk);
    CHECK(leader.create_numbered().error == wire::ErrorCode::kBadArguments);
}

TEST_CASE("other creates go on under an exhausted counter, and never revive it", "[znode][sequence]") {
    struct Case {
        std::int32_t before;
        bool mixed;
        std::int32_t after;
    };
    for (const auto c : {Case{INT32_MAX, false, INT32_MIN},
                         {INT32_MAX, true, INT32_MAX},
                         {INT32_MIN, false, INT32_MIN + 1},
                         {INT32_MIN, true, INT32_MIN + 1},
                         {-2, false, INT32_MIN},
                         {-2, true, -2},
                         {-1, false, INT32_MIN},
                         {-1, true, -1}}) {
        CAPTURE(c.before, c.mixed);
        AgedLeader leader(c.before);
        leader.context.mixed = c.mixed;
        CHECK(leader.create("/a/plain").error == wire::ErrorCode::kOk);
        CHECK(leader.count() == c.after);
        CHECK(leader.create_numbered().error == wire::ErrorCode::kBadArguments);
        CHECK(leader.percent() == 100);
    }
}

TEST_CASE("a count that has wrapped is applied as its author applies it", "[znode][sequence]") {
    struct Case {
        bool digest;
        Author author;
        std::int32_t after;
        Zxid pzxid;
    };
    const auto fit = GENERATE(ApplyMode::kExact, ApplyMode::kFuzzy);
    for (const auto c : {Case{true, Author::kByDigest, INT32_MAX, Zxid{}},
                         {false, Author::kZookeeper, INT32_MAX, Zxid{}},
                         {false, Author::kByDigest, INT32_MIN + 1, Zxid{2}}}) {
        AgedLeader learner(INT32_MAX);
        wire::TxnHeader header{.zxid{}, .type = wire::OpCode::kCreate};
        for (const auto proposed : {INT32_MIN, INT32_MIN + 1, INT32_MIN}) {
            const auto path = "/a/" + std::to_string(++header.zxid.value);
            auto body = wire::encoded(wire::CreateTxn{path, "", kOpen, false, proposed});
            if (c.digest) body += wire::encoded(std::int32_t{2}) + wire::encoded(std::int64_t{7});
            REQUIRE(apply(header, body, learner.state, learner.changes, fit, c.author));
        }
        CHECK(learner.count() == c.after);
        CHECK(learner.stat("/a").pzxid == c.pzxid);
        CHECK(learner.stat("/a").num_children == 3);
    }
}

TEST_CASE("the fullest counter is known after a recovery, a create and a delete", "[znode][sequence]") {
    AgedLeader leader(INT32_MAX / 2);
    CHECK(leader.percent() == 49);
    leader.create("/a/b");
    leader.remove("/a/b");
    CHECK(leader.percent() == 50);
    leader.remove("/a");
    CHECK(leader.percent() == 0);
}

}  // namespace zabd::znode
