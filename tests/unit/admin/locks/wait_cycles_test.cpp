#include "admin/locks/wait_cycles.hpp"

#include "tests/catch.hpp"

#include <algorithm>

namespace zabd::admin {
namespace {

LockView contested(std::string path, const std::vector<int>& holders, const std::vector<int>& waiting,
                   LockKind kind = LockKind::kLock) {
    LockView lock{.path = std::move(path), .kind = kind, .layout = {}, .holders = {}, .waiting = {}};
    for (const int session : holders) lock.holders.push_back({{"", SessionId{session}}});
    for (const int session : waiting) lock.waiting.push_back({{"", SessionId{session}}});
    return lock;
}

/// "1a 2b": session 1 waits for a, which 2 holds, and so on. Each ring begins with its lowest session.
std::string rings_text(const std::vector<LockView>& locks) {
    std::string text;
    for (auto cycle : find_wait_cycles(locks)) {
        std::ranges::rotate(cycle, std::ranges::min_element(cycle, {}, &WaitStep::session));
        for (const auto& [session, lock] : cycle) text += std::to_string(std::to_underlying(session)) + lock + " ";
        text.back() = ';';
    }
    return text;
}

TEST_CASE("sessions that wait for each other are a wait cycle, and no others", "[admin][locks]") {
    using enum LockKind;
    CHECK(rings_text({contested("a", {1}, {2}), contested("b", {2}, {1})}) == "1b 2a;");
    CHECK(rings_text({contested("x", {1}, {9}), contested("a", {1}, {8, 3}), contested("b", {2}, {1}),
                      contested("c", {7, 3}, {2}, kReadWriteLock)}) == "1b 2c 3a;");
    CHECK(rings_text({contested("a", {1}, {2}), contested("b", {2}, {1}), contested("c", {3}, {4}),
                      contested("d", {4}, {3}, kSemaphore)}) == "1b 2a;3d 4c;");

    CHECK(rings_text({contested("a", {1}, {2}), contested("b", {2}, {3})}).empty());
    CHECK(rings_text({contested("a", {1}, {1})}).empty());
    CHECK(rings_text({contested("a", {0}, {2}), contested("b", {2}, {0})}).empty());  // nodes that may not be read
    CHECK(rings_text({contested("a", {1}, {2}, kElection), contested("b", {2}, {1}, kElection)}).empty());
    CHECK(rings_text({contested("a", {1, 3}, {2}, kSemaphore), contested("b", {2}, {1})}).empty());
}

TEST_CASE("a wait cycle of 50,000 sessions needs no deep stack", "[admin][locks]") {
    constexpr int kSessions = 50'000;
    std::vector<LockView> locks;
    for (int n = 1; n <= kSessions; ++n) locks.push_back(contested("l", {n}, {n % kSessions + 1}));
    const auto cycles = find_wait_cycles(locks);
    REQUIRE(cycles.size() == 1);
    CHECK(cycles[0].size() == kSessions);
}

}  // namespace
}  // namespace zabd::admin
