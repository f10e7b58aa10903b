#include "base/ring.hpp"

#include "tests/catch.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <random>
#include <ranges>
#include <string>
#include <utility>

using zabd::Ring;

TEST_CASE("a ring does what a deque does, while it wraps around, grows and is freed", "[base][ring]") {
    std::mt19937 random(GENERATE(1, 2, 3));
    Ring<std::string, 8> ring;
    std::deque<std::string> model;
    for (int step = 0; step < 4000; ++step) {
        const bool filling = step / 200 % 2 == 0;
        if (model.empty() || random() % 10 < (filling ? 7 : 2)) {
            model.push_back(std::string(random() % 40, 'x') + std::to_string(step));
            ring.push_back(std::string(model.back()));
        } else if (random() % 4 == 0) {
            REQUIRE(ring.pop_back() == model.back());
            model.pop_back();
        } else {
            REQUIRE(ring.pop_front() == model.front());
            model.pop_front();
        }
        REQUIRE(ring.size() == model.size());
        if (model.empty()) continue;
        const auto index = random() % model.size();
        REQUIRE(ring[index] == model[index]);
        REQUIRE(ring.front() == model.front());
        REQUIRE(ring.back() == model.back());
    }
}

TEST_CASE("an empty ring keeps a small block and frees a large one", "[base][ring]") {
    const auto [count, kept] = GENERATE(table<int, std::size_t>({{0, 0}, {3, 4}, {8, 8}, {9, 0}}));
    Ring<int, 8> ring;
    for (int i = 0; i < count; ++i) ring.push_back(int{i});
    while (!ring.empty()) ring.pop_front();
    CHECK(ring.capacity() == kept);
}

TEST_CASE("a ring destroys each element once", "[base][ring]") {
    const auto counted = std::make_shared<int>();
    Ring<std::shared_ptr<int>> ring;
    for (int i = 0; i < 5; ++i) ring.push_back(std::shared_ptr(counted));
    ring.pop_front();
    auto moved = std::move(ring);
    CHECK(counted.use_count() == 1 + 4);
    moved.clear();
    CHECK(counted.use_count() == 1);
}

TEST_CASE("a ring is a range, oldest first, also where it wraps around its block", "[base][ring]") {
    static_assert(std::ranges::random_access_range<Ring<int>> && std::ranges::random_access_range<const Ring<int>>);
    Ring<int> ring;
    CHECK(ring.begin() == ring.end());
    for (int n = 1; n <= 6; ++n) {
        if (ring.size() == 4) ring.pop_front();
        ring.push_back(int{n});
    }
    REQUIRE(ring.capacity() == 4);
    for (int& n : ring) n *= 10;
    CHECK(std::ranges::equal(std::as_const(ring), std::array{30, 40, 50, 60}));
    CHECK(std::ranges::upper_bound(ring, 45) - ring.begin() == 2);
}
