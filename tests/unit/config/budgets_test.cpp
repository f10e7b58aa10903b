#include "config/budgets.hpp"

#include "config/derived_options.hpp"
#include "server/memory/memory_account.hpp"
#include "server/system/process.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <fstream>
#include <map>

using namespace zabd;
using namespace zabd::config;

TEST_CASE("the tree's share is at least that of 0.3.0, and leaves room for the rest", "[config][budgets]") {
    const auto [limit, share] = GENERATE(table<std::uint64_t, std::uint64_t>(
        {{128, 32}, {256, 104}, {1024, 512}, {2048, 1088}, {4096, 2432}, {8192, 6016}, {65536, 57984}}));
    CAPTURE(limit);
    const auto budget = memory_budget(Config{}, {limit << 20, "cgroup"});
    CHECK(budget.state >= share << 20);
    CHECK(budget.checkpoint.bytes_max == (limit << 20) / 8);
    CHECK(budget.checkpoint.bytes_reserved() <= 320 << 20);
    CHECK(budget.checkpoint.bytes < budget.checkpoint.bytes_max);
    MemoryAccount account(limit << 20);
    account.update({.held_bytes = budget.state + budget.watches + budget.window + budget.checkpoint.bytes_reserved() +
                                  (24 << 20)});
    CHECK(account.pressure_percent() == 0);
}

TEST_CASE("queues shrink and writes slow down as memory is used up", "[config][budgets]") {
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

TEST_CASE("fragmentation starts a compaction, sooner if memory is short, and not again in vain", "[config][budgets]") {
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

TEST_CASE("every limit of a cgroup and its ancestors counts", "[config][budgets]") {
    const auto [groups, file, text] = GENERATE(table<std::string, std::string, std::string>({
        {"0::/a/b", "a/b/memory.high", "4096"},
        {"0::/a/b", "a/memory.max", "4096"},
        {"0::/not/visible", "memory.high", "4096"},
        {"5:cpu:/\n4:memory:/a/b:c\n0::/", "memory/a/b:c/memory.limit_in_bytes", "4096"},
        {"4:cpu,memory:/a/b", "cpu,memory/a/memory.limit_in_bytes", "4096"},
        {"4:memory:/task/container", "memory/memory.stat", "rss 1\nhierarchical_memory_limit 4096"},
    }));
    CAPTURE(file);
    const storage::TemporaryDirectory root;
    for (const auto& [name, content] : std::map<std::string, std::string>{
             {"proc/self/cgroup", groups}, {"sys/fs/cgroup/a/b/memory.max", "max"}, {"sys/fs/cgroup/" + file, text}}) {
        std::filesystem::create_directories((root.path() / name).parent_path());
        std::ofstream(root.path() / name) << content << '\n';
    }
    CHECK(cgroup_memory_limit(root.path()) == 4096);
}

TEST_CASE("a CPU quota is found in both versions of cgroups, and rounded up", "[config][budgets]") {
    const auto [groups, cpus] = GENERATE(table<std::string, std::uint64_t>(
        {{"0::/a/b", 3}, {"0::/", UINT64_MAX}, {"3:cpu,cpuacct:/a", 1}, {"3:cpu,cpuacct:/", UINT64_MAX}}));
    const storage::TemporaryDirectory root;
    for (const auto& [name, content] :
         std::map<std::string, std::string>{{"proc/self/cgroup", groups},
                                            {"sys/fs/cgroup/a/cpu.max", "250000 100000"},
                                            {"sys/fs/cgroup/a/b/cpu.max", "max 100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1"},
                                            {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_quota_us", "100000"},
                                            {"sys/fs/cgroup/cpu,cpuacct/a/cpu.cfs_period_us", "100000"}}) {
        std::filesystem::create_directories((root.path() / name).parent_path());
        std::ofstream(root.path() / name) << content << '\n';
    }
    CHECK(cgroup_cpu_limit(root.path()) == cpus);
}

TEST_CASE("I/O threads follow the processors, unless the operator sets them", "[config][budgets]") {
    const auto [cpus, threads] = GENERATE(table<unsigned, std::size_t>({{1, 0}, {2, 0}, {4, 2}, {64, 6}}));
    Config config;
    CHECK(io_threads(config, cpus) == threads);
    config.io_threads = 3;
    CHECK(io_threads(config, cpus) == 3);
}

TEST_CASE("what the operator has set wins over what was found", "[config][budgets]") {
    Config config;
    config.memory_bytes_max = 256 << 20;
    config.checkpoint.bytes_max = 100 << 20;
    const auto budget = memory_budget(config, {64 << 20, "cgroup"});
    CHECK(budget.limit.bytes == 256 << 20);
    CHECK(budget.checkpoint.bytes_max == 100 << 20);
}

TEST_CASE("clients, HTTP and strangers together leave descriptors for the storage", "[config][budgets]") {
    const auto limit = GENERATE(as<std::size_t>(), 256, 1024, 4096, 65536, 1 << 20);
    CAPTURE(limit);
    Config config;
    config.admin.enabled = config.metrics.enabled = config.ssl_quorum = true;
    config.ensemble.emplace(
        Ensemble{.self = ServerId{1}, .servers = {}, .membership = zab::Membership({ServerId{1}}), .config_text = ""});
    const auto budget = descriptor_budget(config, limit);
    const auto threads = 4 + 3 * budget.lookups;
    CHECK(budget.clients + threads + budget.admin_port + 2 * budget.metrics_port + 4 * budget.unidentified_peers + 64 <=
          limit);
    CHECK(budget.clients + threads >= limit / 2);
    CHECK(threads <= limit / 16);
    CHECK_FALSE(budget.overcommitted);
    CHECK(descriptor_budget(config, 100).overcommitted);
}

TEST_CASE("the io_uring instances of I/O threads come out of the clients' descriptors", "[config][budgets]") {
    Config config;
    const auto all = descriptor_budget(config, 1024).clients;
    CHECK(descriptor_budget(config, 1024, 3).clients == all - 6);
    config.net.io_uring = false;
    CHECK(descriptor_budget(config, 1024, 3).clients == all);
}

TEST_CASE("the threads of TLS, SASL and lookups come out of the clients' descriptors", "[config][budgets]") {
    Config config;
    const auto plain = descriptor_budget(config, 1024);
    config.secure_port = 2281;
    config.secure_address = "zoo1";
    config.sasl.clients = sasl::ServerOptions{};
    const auto budget = descriptor_budget(config, 1024);
    CHECK(budget.handshake_threads == 8);
    CHECK(budget.lookups == 1);
    CHECK(plain.clients - budget.clients == (8 + 1) * 4 + 3 + 3);
}
