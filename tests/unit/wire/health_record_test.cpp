#include "wire/health_record.hpp"

#include "tests/catch.hpp"

namespace zabd::wire {
namespace {

TEST_CASE("a health record is read as it was written, and only if it is whole", "[wire][health]") {
    const HealthRecord record{.id = ServerId{2},
                              .history = HistoryId{0x1234},
                              .epoch = 7,
                              .voters = {ServerId{1}, ServerId{2}},
                              .observers = {ServerId{9}},
                              .leader = ServerId{2},
                              .lag = Millis(12),
                              .learners = {{ServerId{1}, 3, Millis(40)}, {ServerId{9}, 0, Millis(0)}},
                              .differing = {ServerId{9}},
                              .refusal = {{RefusalKind::kDisk, "full: free space"}},
                              .warnings = {{WarningKind::kRestart, "a"}, {WarningKind::kDiskFull, "b"}},
                              .checking = true,
                              .ignores_quotas = true};
    const auto text = "Mode: leader\n" + health_lines(record);
    CHECK(parse_health_lines(text) == record);
    CHECK(parse_health_lines(health_lines({})) == HealthRecord());
    for (std::size_t size = 0; size < text.size(); ++size) REQUIRE_FALSE(parse_health_lines(text.substr(0, size)));
}

TEST_CASE("a finding cannot forge a line, and one of a later release still counts", "[wire][health]") {
    const HealthRecord forging{.refusal = {{RefusalKind::kDisk, "full"}},
                               .warnings = {{WarningKind::kChildList, "\nWrites: accepted"}}};
    CHECK(parse_health_lines(health_lines(forging)).value_or(HealthRecord()).refusal == forging.refusal);
    const HealthRecord later{.refusal = {{RefusalKind::kOther, "a?[2J?"}}};
    CHECK(parse_health_lines("New: 1\nEpoch: x\nWrites: new: a\x1b[2J\xff\n") == later);
}

}  // namespace
}  // namespace zabd::wire
