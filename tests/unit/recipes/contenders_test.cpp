#include "recipes/contenders.hpp"

#include "tests/catch.hpp"
#include "wire/contenders.hpp"

#include <string>

namespace zabd::recipes {
namespace {

TEST_CASE("the names that we write are understood by ourselves as what they are", "[recipes][contenders]") {
    const auto flavor = GENERATE(Flavor::kCurator, Flavor::kKazoo);
    const auto purpose = GENERATE(Purpose::kLock, Purpose::kRead, Purpose::kWrite, Purpose::kLatch);
    const auto prefix = flavor == Flavor::kKazoo ? std::string(32, 'a') : "_c_01234567-89ab-cdef-0123-456789abcdef-";
    const auto contender = wire::parse_contender(prefix + std::string(base_name(flavor, purpose)) + "0000000001");
    REQUIRE(contender.has_value());
    CHECK(contender->dialect == (flavor == Flavor::kKazoo ? wire::Dialect::kKazoo : wire::Dialect::kCurator));
    CHECK(contender->share == (purpose == Purpose::kRead ? wire::Share::kShared : wire::Share::kExclusive));
}

}  // namespace
}  // namespace zabd::recipes
