#include "config/budgets.hpp"

#include "config/derived_options.hpp"
#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::config;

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
