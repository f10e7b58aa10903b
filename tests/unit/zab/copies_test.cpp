// Ensembles in which members run on file copies.
#include "tests/catch.hpp"
#include "tests/unit/zab/ensemble.hpp"
#include "zab/epoch_floor.hpp"

namespace zabd::zab {
namespace {

/// Three voters, all down. Each has two writes, and a copy of its disk from when it had one.
struct WithCopies {
    struct Files {
        Ensemble::History log;
        HardState hard;
    };

    explicit WithCopies(std::uint64_t seed) : ensemble({.seed = seed}) {
        REQUIRE(elects());
        write("in the copies");
        for (const auto& [id, server] : ensemble.servers()) copies[static_cast<int>(id)] = {server.log, server.hard};
        last = write("acknowledged later");
        for (const int id : {1, 2, 3}) ensemble.crash(id);
    }
    Zxid write(const std::string& text) {
        const auto zxid = ensemble.submit(*ensemble.leader(), text);
        REQUIRE(ensemble.run_until([&] { return all_have(ensemble, zxid); }));
        ensemble.run(1000);  // until it is on all disks
        return zxid;
    }
    void move_files(int id) { ensemble.server(id).hard.provenance = Provenance::kCopy; }
    void put_copy_back(int id) {
        ensemble.server(id).log = copies.at(id).log;
        ensemble.server(id).hard = copies.at(id).hard;
        move_files(id);
    }
    bool elects(int steps = 200'000) {
        return ensemble.run_until([&] { return ensemble.leader() != nullptr; }, steps);
    }

    Ensemble ensemble;
    std::map<int, Files> copies;
    Zxid last;
};

TEST_CASE("a file copy counts for no quorum until it has synchronised", "[zab][ensemble]") {
    WithCopies three(1);
    three.put_copy_back(1);
    for (const int id : {1, 2}) three.ensemble.start(id);
    CHECK_FALSE(three.elects(20'000));
    CHECK(three.ensemble.server(2).participant->why_not_serving().contains("file copy, which may be old: server=1"));
    three.ensemble.start(3);
    REQUIRE(three.ensemble.run_until([&] { return all_have(three.ensemble, three.last); }));
    CHECK(three.ensemble.snapshots() == 0);
    three.ensemble.crash(3);
    three.ensemble.run(5000);
    CHECK(three.elects());
    three.ensemble.check();
}

TEST_CASE("a quorum of copies waits for a recovery, though all voters run", "[zab][ensemble]") {
    WithCopies three(2);
    auto& survivor = three.ensemble.server(3);
    survivor.hard.members = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nversion=0";
    for (const int id : {1, 2}) three.put_copy_back(id);
    for (const int id : {1, 2, 3}) three.ensemble.start(id);
    CHECK_FALSE(three.elects(50'000));
    CHECK(three.ensemble.server(1).hard.provenance == Provenance::kCopy);
}

TEST_CASE("if all voters have copies the newest leads, in an epoch far ahead, whenever they crash", "[zab][ensemble]") {
    const std::uint64_t seed = GENERATE(range(1, 40));
    CAPTURE(seed);
    WithCopies three(seed);
    const int newest = static_cast<int>(seed % 3) + 1;
    for (const int id : {1, 2, 3}) id == newest ? three.move_files(id) : three.put_copy_back(id);
    for (const int id : {1, 2}) three.ensemble.start(id);
    CHECK_FALSE(three.elects(2000));
    three.ensemble.start(3);
    const auto has_promised = [&] { return three.ensemble.server(newest).hard.accepted_epoch > kFloorsFrom; };
    REQUIRE(three.ensemble.run_until(has_promised));
    three.ensemble.run(static_cast<int>(seed));
    for (const int id : {1, 2, 3}) three.ensemble.crash(id);
    for (const int id : {1, 2, 3}) three.ensemble.start(id);
    REQUIRE(three.elects());
    CHECK(three.write("the first one on the new disks").epoch() > kFloorsFrom);
    three.ensemble.check();
}

}  // namespace
}  // namespace zabd::zab
