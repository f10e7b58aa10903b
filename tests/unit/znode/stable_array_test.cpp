#include "znode/stable_array.hpp"

#include "tests/catch.hpp"

TEST_CASE("elements stay in their places over several pages, and end with the array", "[znode][stable_array]") {
    const auto shared = std::make_shared<int>();
    constexpr std::size_t kCount = 2 * zabd::HugePage::kBytes / sizeof shared + 1;
    zabd::znode::StableArray<std::shared_ptr<int>> array;
    const auto* first = &array[array.grow()];
    while (array.size() < kCount) array[array.grow()] = shared;
    auto moved = std::move(array);
    CHECK(&moved[0] == first);
    CHECK(*first == nullptr);
    CHECK(shared.use_count() == kCount);
    moved = {};
    CHECK(shared.use_count() == 1);
}
