#include "config/derived_options.hpp"

#include "tests/catch.hpp"

using namespace zabd;
using namespace zabd::config;
using namespace std::chrono_literals;

TEST_CASE("a server without an ensemble is a voter alone", "[config][core_options]") {
    const auto options = core_options(Config{}, WallTime{5});
    CHECK(options.zab.self == ServerId{1});
    CHECK(options.zab.membership.voters() == std::set<ServerId>{ServerId{1}});
    CHECK(options.start == WallTime{5});
    CHECK(options.zab.config_text.empty());
}

TEST_CASE("a member's core knows the ensemble", "[config][core_options]") {
    Config config;
    config.core.hold_max = 77ms;
    config.core.zab.serves_read_only = true;
    config.core.linearizable_reads = true;
    config.core.zab.counter_max = 99;
    config.ensemble = Ensemble{.self = ServerId{3},
                               .servers = {},
                               .membership = zab::Membership({ServerId{1}, ServerId{3}}),
                               .config_text = "version=0"};
    config.core.zab.init_limit = 7;
    config.core.zab.sync_limit = 4;
    const auto options = core_options(config, WallTime{});
    CHECK(options.zab.self == ServerId{3});
    CHECK(options.zab.membership.voters().size() == 2);
    CHECK(options.zab.config_text == "version=0");
    CHECK(options.zab.init_limit == 7);
    CHECK(options.zab.sync_limit == 4);
    CHECK(options.hold_max == 77ms);
    CHECK(options.zab.serves_read_only);
    CHECK(options.linearizable_reads);
    CHECK(options.zab.counter_max == 99);
}

TEST_CASE("a peer's packet may carry the longest transaction", "[config][core_options]") {
    Config config;
    config.net.frame_bytes_max = 8 << 20;
    config.txn_bytes_extra = 8 << 20;
    CHECK(core_options(config, WallTime{}).packet_bytes_max >= (16 << 20) + 4096);
}
