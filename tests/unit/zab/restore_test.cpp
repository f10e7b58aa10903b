// Restores and recoveries as the protocol sees them: members get new disks, and start in any order under random faults.
#include "tests/catch.hpp"
#include "tests/unit/zab/ensemble.hpp"
#include "wire/ensemble_key.hpp"

namespace zabd::zab {
namespace {

constexpr Zxid kRestored = Zxid::of(2000, 1);

/// What backup::NewHistory leaves, always for the same state.
void restore_member(Ensemble& ensemble, int id, HistoryId history, Epoch floor) {
    ensemble.lose_disk(id);
    auto& server = ensemble.server(id);
    server.checkpoint = {{kRestored, Bytes::copy_of("backup")}};
    server.log_begin = kRestored;
    server.hard = {.accepted_epoch = floor, .current_epoch = kRestored.epoch(), .has_history = true};
    server.hard.lineage = {history, HistoryId{5}, Zxid::of(3, 9), kRestored};
    wire::mark_as_new(server.hard.secret, 77);
}

bool has_txn(const Ensemble::History& history, std::string_view txn) {
    return std::ranges::any_of(history, [&](const LogRecord& record) { return record.txn.view() == txn; });
}

/// Starts, crashes and separates members at random, and writes where it can. Returns the writes that were committed.
std::set<Zxid> write_under_faults(Ensemble& ensemble, const std::string& txn) {
    auto& random = ensemble.random();
    const auto any = [&] { return static_cast<int>(1 + random() % ensemble.servers().size()); };
    std::set<Zxid> committed;
    for (int round = 0; round < 40; ++round) {
        const auto id = any();
        if (!ensemble.server(id).up()) ensemble.start(id);
        if (random() % 5 == 0) ensemble.crash(any());
        if (const auto other = any(); random() % 8 == 0 && other != id) ensemble.cut(id, other);
        if (random() % 4 == 0) ensemble.heal();
        if (auto* leader = ensemble.leader(); leader && leader->participant->accepts()) ensemble.submit(*leader, txn);
        ensemble.run(static_cast<int>(random() % 400));
        for (const auto& [number, server] : ensemble.servers())
            for (const auto& record : server.state)
                if (record.txn.view() == txn) committed.insert(record.zxid);
    }
    ensemble.heal();
    for (const auto& [number, server] : ensemble.servers())
        if (!server.up()) ensemble.start(static_cast<int>(number));
    return committed;
}

/// Returns the zxid of a write that the first `members` all have.
Zxid write_to_all(Ensemble& ensemble, int members, const std::string& txn) {
    const auto all = [&](const auto& holds) {
        for (int id = 1; id <= members; ++id)
            if (!holds(ensemble.server(id))) return false;
        return true;
    };
    REQUIRE(ensemble.run_until([&] {
        const auto* leader = ensemble.leader();
        return leader && leader->participant->accepts() &&
               all([&](const auto& server) { return server.role.serving && server.role.epoch == leader->role.epoch; });
    }));
    const auto zxid = ensemble.submit(*ensemble.leader(), txn);
    REQUIRE(ensemble.run_until([&] {
        return all([&](const auto& server) { return has_txn(server.state, txn) && has_txn(server.log, txn); });
    }));
    return zxid;
}

TEST_CASE("Z-52: a backup that is restored again begins another history, whoever is missed", "[zab][restore]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 61));
    CAPTURE(seed);
    const int voters = seed % 3 == 0 ? 5 : 3;
    Ensemble ensemble({.voters = voters, .seed = seed, .up = false});
    auto& random = ensemble.random();
    for (int id = 1; id <= voters; ++id) restore_member(ensemble, id, HistoryId{100}, 10'000);
    write_under_faults(ensemble, "former");
    const auto token = write_to_all(ensemble, voters, "the last former one");

    const int restored = voters - static_cast<int>(random() % (voters / 2 + 1));
    const bool given_the_id = random() % 2 == 0;
    for (int id = 1; id <= voters; ++id) ensemble.crash(id);
    for (int id = 1; id <= restored; ++id)
        restore_member(ensemble, id, HistoryId{given_the_id ? 200 : 200 + id},
                       static_cast<Epoch>(given_the_id ? 20'000 : 20'000 + random() % 5));
    const auto committed = write_under_faults(ensemble, "new");
    write_to_all(ensemble, restored, "the last new one");

    for (int id = 1; id <= voters; ++id) {
        CAPTURE(id, restored, given_the_id);
        const auto& server = ensemble.server(id);
        CHECK(has_txn(server.log, "the last former one") == (id > restored));
        CHECK(has_txn(server.log, "the last new one") == (id <= restored));
        if (id > restored) continue;
        CHECK(server.hard.lineage.id == ensemble.server(1).hard.lineage.id);
        CHECK_FALSE(has_txn(server.state, "former"));
        CHECK(server.state.at(1).zxid > token);
        for (const auto zxid : committed) CHECK(std::ranges::count(server.state, zxid, &LogRecord::zxid) == 1);
    }
}

TEST_CASE("Z-52: empty members get a recovered history and its id", "[zab][restore]") {
    const auto seed = GENERATE(range<std::uint64_t>(1, 21));
    CAPTURE(seed);
    Ensemble ensemble({.seed = seed, .up = false});
    restore_member(ensemble, 1, HistoryId{200}, 20'000);
    ensemble.start(1);
    ensemble.start(2);
    CHECK_FALSE(ensemble.run_until([&] { return ensemble.leader() != nullptr; }, 2000));
    ensemble.start(3);
    CHECK(write_to_all(ensemble, 3, "first").epoch() > 20'000);
    write_under_faults(ensemble, "new");
    write_to_all(ensemble, 3, "last");
    for (const auto& [id, server] : ensemble.servers()) CHECK(server.hard.lineage == ensemble.server(1).hard.lineage);
}

}  // namespace
}  // namespace zabd::zab
