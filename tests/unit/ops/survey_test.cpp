#include "ops/survey.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::ops {
namespace {

/// Of three members whose leader is server 1.
wire::HealthRecord sound_record(std::uint32_t id) {
    wire::HealthRecord record{.id = ServerId{id},
                              .history = HistoryId{5},
                              .voters = {ServerId{1}, ServerId{2}, ServerId{3}},
                              .leader = ServerId{1}};
    if (id == 1) record.learners = {{ServerId{2}}, {ServerId{3}}};
    return record;
}

Survey surveyed(const std::vector<wire::HealthRecord>& records) {
    std::vector<Survey::Server> asked;
    for (const auto& record : records) {
        const SrvrAnswer answer{.role = record.leader == record.id ? "leader" : "follower", .health = record};
        asked.push_back({std::string(1, static_cast<char>('a' + asked.size())), record.id, answer});
    }
    return Survey(asked);
}

TEST_CASE("an unheard voter is worth a warning only if it serves", "[ops][health]") {
    auto leader = sound_record(1);
    leader.unheard = {ServerId{3}};
    CHECK(surveyed({leader, sound_record(2)}).warnings().at(0).starts_with("a: no election link to server 3"));
    leader.learners.pop_back();
    CHECK(surveyed({leader, sound_record(2)}).warnings().empty());
}

TEST_CASE("a survey is green only if all take writes and agree", "[ops][health]") {
    using Records = std::vector<wire::HealthRecord>;
    struct Case {
        void (*change)(Records&);
        bool green;
        const char* text;
    };
    const Case cases[] = {
        {[](Records&) {}, true, "all 3 servers serve"},
        {[](Records& all) { all.push_back(sound_record(1)); }, true, "all 3 servers serve"},
        {[](Records& all) { all.resize(1); }, true, "all 3 servers serve"},
        {[](Records& all) { all = {sound_record(2)}; }, true, "the state of server 3 is unknown"},
        {[](Records& all) {
             all.resize(1);
             all[0].learners.pop_back();
         },
         false, "server 3 does not serve"},
        {[](Records& all) { all[2].history = HistoryId::kNone; }, true, "all 3 servers serve"},
        {[](Records& all) { all[2].history = HistoryId{6}; }, false, "a and c serve different histories"},
        {[](Records& all) { all[2].leader = ServerId{3}; }, false, "a and c both lead"},
        {[](Records& all) { all[1].leader = ServerId{3}; }, false, "a and b have different leaders"},
        {[](Records& all) { all[1].differing = {ServerId{3}}; }, false, "the tree of b differs from that of server 3"},
        {[](Records& all) { all[0].refusal = {{wire::RefusalKind::kDisk, "full"}}; }, false, "writes fail: full"},
        {[](Records& all) { all[1].refusal = {{wire::RefusalKind::kStalled, "hangs"}}; }, false,
         "server 2 does not serve: one more loss stops writes"},
    };
    for (const auto& c : cases) {
        Records records{sound_record(1), sound_record(2), sound_record(3)};
        c.change(records);
        const auto survey = surveyed(records);
        const auto text = survey.verdict(survey.membership()).text;
        CAPTURE(c.text, text);
        CHECK(text.contains(c.text));
        CHECK(survey.is_healthy(survey.membership()) == c.green);
    }
}

TEST_CASE("servers without a record disagree only if their roles prove it", "[ops][health]") {
    const auto green_beside = [](const char* role, Epoch epoch) {
        const Survey survey({{"a", {}, SrvrAnswer{.role = "leader", .zxid = Zxid::of(1, 1)}},
                             {"b", {}, SrvrAnswer{.role = role, .zxid = Zxid::of(epoch, 2)}}});
        return survey.is_healthy(std::nullopt);
    };
    CHECK(green_beside("leader", 1));  // one server under two names
    CHECK_FALSE(green_beside("leader", 2));
    CHECK_FALSE(green_beside("standalone", 0));
}

TEST_CASE("a member without memory still counts for a change of the members", "[ops][health]") {
    std::vector records{sound_record(1), sound_record(2)};
    records[0].refusal = {{wire::RefusalKind::kMemory, "full"}};
    records[1].refusal = {{wire::RefusalKind::kStalled, "hangs"}};
    CHECK_FALSE(surveyed(records).is_down(ServerId{1}));
    CHECK(surveyed(records).is_down(ServerId{2}));
    CHECK_FALSE(surveyed(records).is_down(ServerId{3}));
    records[0].learners.pop_back();
    CHECK(surveyed(records).is_down(ServerId{3}));
}

TEST_CASE("a warning names its servers unless all have it", "[ops][health]") {
    std::vector records{sound_record(1), sound_record(2), sound_record(3)};
    for (auto& record : records)
        record.warnings = {{wire::WarningKind::kMemory, "x"}, {wire::WarningKind::kRestart, "y"}};
    records[1].warnings.pop_back();
    CHECK(surveyed(records).warnings() == std::vector<std::string>{"x", "a, c: y"});
    CHECK(surveyed(records).is_healthy(std::nullopt));
}

}  // namespace
}  // namespace zabd::ops
