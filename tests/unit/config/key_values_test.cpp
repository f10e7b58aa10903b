#include "config/key_values.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::config;

TEST_CASE("a number is checked and shown in the unit of its key", "[config]") {
    std::uint64_t bytes = 0;
    const auto value = as_number(bytes, {.min = 2, .max = 9, .unit = "MiB", .or_zero = true, .lowered_to = 8});
    CHECK(value.parse({"x"}).text == "is not a number of MiB");
    CHECK(value.parse({"1"}).text == "is out of range (2 to 9)");
    CHECK(value.parse({"0"}).text.empty());
    CHECK(value.parse({"9"}).text.empty());
    CHECK(bytes == 8 << 20);
    CHECK(value.show() == "8");
}

TEST_CASE("an empty Java property keeps its default and does not count as set", "[config]") {
    std::chrono::milliseconds time{5};
    bool is_set = false;
    const auto value = as_millis(time, {.property = true}).noted_in(is_set);
    CHECK(value.parse({""}).kind == KeyOutcome::Kind::kWarning);
    CHECK(time.count() == 5);
    CHECK_FALSE(is_set);
    CHECK(value.parse({"010"}).text.empty());
    CHECK(time.count() == 8);
    CHECK(is_set);
}

TEST_CASE("a secret value is hidden, also if it fails its check", "[config]") {
    std::string digest;
    const auto value = as_digest(digest);
    CHECK(value.show().empty());
    CHECK(value.parse({"password"}).kind == KeyOutcome::Kind::kError);
    CHECK(value.parse({"password"}).secret);
    CHECK(value.parse({"super:hash"}).secret);
    CHECK(value.show() == "***");
}
