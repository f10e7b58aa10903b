#include "server/memory/memory_account.hpp"

#include "config/budgets.hpp"
#include "tests/catch.hpp"

namespace zabd::server {

TEST_CASE("the tree's share never shrinks, and leaves room for the rest", "[server][budgets]") {
    const auto [limit, share] = GENERATE(table<std::uint64_t, std::uint64_t>(
        {{128, 32}, {256, 104}, {1024, 512}, {2048, 1088}, {4096, 2432}, {8192, 6016}, {65536, 57984}}));
    CAPTURE(limit);
    const auto budget = config::memory_budget(config::Config{}, {limit << 20, "cgroup"});
    CHECK(budget.state >= share << 20);
    CHECK(budget.checkpoint.bytes_max == (limit << 20) / 8);
    CHECK(budget.checkpoint.bytes_reserved() <= 320 << 20);
    CHECK(budget.checkpoint.bytes < budget.checkpoint.bytes_max);
    MemoryAccount account(limit << 20);
    account.update({.held_bytes = budget.state + budget.watches + budget.window + budget.checkpoint.bytes_reserved() +
                                  (24 << 20)});
    CHECK(account.pressure_percent() == 0);
}

TEST_CASE("queues shrink and writes slow down as memory is used up", "[server][budgets]") {
    MemoryAccount account(256 << 20);
    account.update({.held_bytes = 80 << 20, .connections = 1023});
    CHECK(account.left().free_bytes == 160 << 20);
    CHECK(account.left().queue_bytes == 20 << 20);
    CHECK(account.left().client_bytes == 10 << 10);
    CHECK(account.buffer_bytes_max(0) == 80 << 20);
    account.update({.held_bytes = 140 << 20});
    CHECK(account.buffer_bytes_max(60 << 20) == 80 << 20);
    account.update({.held_bytes = 224 << 20});
    CHECK(account.pressure_percent() == 50);
    account.update({.held_bytes = 300 << 20});
    CHECK(account.left().free_bytes == 0);
    CHECK(account.left().queue_bytes == 4 << 20);
    CHECK(account.pressure_percent() == 100);
}

TEST_CASE("fragmentation starts a compaction, sooner if memory is short, and not again in vain", "[server][budgets]") {
    MemoryAccount account(1024 << 20);
    const auto due = [&](std::uint64_t state_mib, std::uint64_t waste_mib) {
        account.update({(state_mib + waste_mib) << 20, state_mib << 20, waste_mib << 20});
        return account.compaction_due();
    };
    CHECK_FALSE(due(1, 15));
    CHECK_FALSE(due(130, 70));
    CHECK(due(110, 90));
    CHECK(due(800, 70));
    account.note_compaction();
    CHECK_FALSE(due(800, 80));
    CHECK_FALSE(due(870, 0));
    CHECK(due(800, 70));
}

}  // namespace zabd::server
