#include "server/config/budgets.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::server;

TEST_CASE("the shares of memory fit into the limit, and a large one is mostly for the tree", "[server][budgets]") {
    const auto mebibytes = GENERATE(as<std::uint64_t>(), 128, 512, 4096, 65536);
    CAPTURE(mebibytes);
    const auto budget = memory_budget(Config{}, {mebibytes << 20, "cgroup"});
    const auto shares = budget.state + budget.watches + budget.events + budget.send_buffers + budget.in_flight +
                        budget.window + budget.checkpoint.bytes_reserved();
    CHECK(budget.checkpoint.bytes_max == (mebibytes << 20) / 8);
    CHECK(budget.checkpoint.bytes_reserved() <= 320 << 20);
    CHECK(shares < (mebibytes - 24) << 20);
    CHECK(budget.checkpoint.bytes < budget.checkpoint.bytes_max);
    CHECK(budget.state >= (mebibytes << 20) / (mebibytes >= 4096 ? 2 : 5));
}

TEST_CASE("what the operator has set wins over what was found", "[server][budgets]") {
    Config config;
    config.memory_bytes_max = 256 << 20;
    config.checkpoint.bytes_max = 100 << 20;
    const auto budget = memory_budget(config, {64 << 20, "cgroup"});
    CHECK(budget.limit.bytes == 256 << 20);
    CHECK(budget.checkpoint.bytes_max == 100 << 20);
}

TEST_CASE("clients, HTTP and strangers together leave descriptors for the storage", "[server][budgets]") {
    const auto limit = GENERATE(as<std::size_t>(), 256, 1024, 4096, 65536, 1 << 20);
    CAPTURE(limit);
    Config config;
    config.admin.enabled = config.metrics.enabled = config.ssl_quorum = true;
    config.ensemble.emplace(
        Ensemble{.self = ServerId{1}, .servers = {}, .membership = zab::Membership({ServerId{1}}), .config_text = ""});
    const auto budget = descriptor_budget(config, limit);
    const auto threads = 4 + 3 * budget.lookups;
    CHECK(budget.clients + threads + budget.admin_port + 2 * budget.metrics_port + 4 * budget.strangers + 64 <= limit);
    CHECK(budget.clients + threads >= limit / 2);
    CHECK(threads <= limit / 16);
    CHECK_FALSE(budget.overcommitted);
    CHECK(descriptor_budget(config, 100).overcommitted);
}

TEST_CASE("the threads of TLS, SASL and lookups come out of the clients' descriptors", "[server][budgets]") {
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
