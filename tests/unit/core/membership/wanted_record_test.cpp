#include "core/membership/wanted_record.hpp"

#include "tests/catch.hpp"

#include <random>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

/// One letter per server, from 1 on: a voter (v), an observer (o), or absent (-).
wire::EnsembleLines lines_of_roles(std::string_view roles, Zxid version = {}) {
    wire::EnsembleLines lines;
    lines.version = version;
    for (std::size_t i = 0; i < roles.size(); ++i)
        if (roles[i] != '-')
            lines.servers[ServerId(i + 1)] = wire::parse_server(roles[i] == 'o' ? "a:1:2:observer" : "a:1:2").value();
    return lines;
}

/// Each round has a new leader, which knows only the stored text. Servers 1 to 3 have the files that count.
struct DeclaredEnsemble {
    std::string members = "vvv---";
    Zxid version = Zxid::of(1, 0);
    std::vector<std::string> files{members, members, members};
    std::string stored = WantedRecord(lines_of_roles(members, version)).text();

    void reconfigure(std::size_t index, char role) {
        members[index] = role;
        ++version.value;
    }
    WantedRecord poll() {
        auto record = WantedRecord::parse(stored).value();
        record.follow(lines_of_roles(members, version));
        WantedFiles found{.voters = {ServerId{1}, ServerId{2}, ServerId{3}}};
        for (std::size_t i = 0; i < files.size(); ++i) found.files[ServerId(i + 1)] = lines_of_roles(files[i]);
        record.accept(found);
        stored = record.text();
        return record;
    }
    bool step(std::size_t leader, std::size_t index) {
        if (!poll().is_pending(ServerId(index + 1), lines_of_roles(files[leader]))) return false;
        reconfigure(index, members[index] == '-' ? 'o' : files[leader][index]);
        return true;
    }
    void settle() {
        for (std::size_t index = 0; index < members.size(); ++index)
            while (step(0, index)) {
            }
    }
};

}  // namespace

TEST_CASE("of wanted files and reconfigs in any order, the newer one wins", "[core][members]") {
    const auto seed = GENERATE(range(1u, 201u));
    CAPTURE(seed);
    std::mt19937 random(seed);
    DeclaredEnsemble ensemble;
    auto declared = ensemble.members, expected = declared;
    std::vector history{declared};
    for (int event = 0; event < 60; ++event) {
        const std::size_t index = 3 + random() % 3, member = random() % 3;
        const char role = "vo-"[random() % 3];
        switch (random() % 5) {
            case 0:  // an edit or a rollback, which leaves one file stale or missing
                if (std::exchange(declared[index], role) != role) expected[index] = role;
                history.push_back(declared);
                ensemble.files.assign(3, declared);
                ensemble.files[member] = random() % 4 == 0 ? "" : history[random() % history.size()];
                ensemble.poll();
                break;
            case 1: {
                const char before = ensemble.members[index];
                const bool helps = role == expected[index] || (before == '-' && role == 'o' && expected[index] == 'v');
                if (role == before) break;
                ensemble.poll();
                ensemble.reconfigure(index, role);
                if (!helps) expected = ensemble.members;
                break;
            }
            default:
                const bool is_due = ensemble.members[index] != expected[index];
                if (!ensemble.files[member].empty() && ensemble.step(member, index)) REQUIRE(is_due);
        }
    }
    ensemble.files.assign(3, declared);
    ensemble.settle();
    CHECK(ensemble.members == expected);
    CHECK(ensemble.poll().why_superseded(lines_of_roles(declared)).empty() == (expected == declared));
}

TEST_CASE("a wanted step stays taken back, even if no leader has recorded it", "[core][members]") {
    DeclaredEnsemble ensemble;
    ensemble.files.assign(3, "vvvv--");
    REQUIRE(ensemble.step(0, 3));
    ensemble.reconfigure(3, '-');
    ensemble.settle();
    CHECK(ensemble.members == "vvv---");
}

TEST_CASE("wanted files count as new after a restore", "[core][members]") {
    DeclaredEnsemble ensemble;
    ensemble.members = "v-----";
    ensemble.version = Zxid::of(9, 0);
    ensemble.settle();
    CHECK(ensemble.members == "vvv---");
}

}  // namespace zabd::core
