#include "server/clients/client_shell.hpp"

#include "tests/catch.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace zabd::server {
namespace {

/// A runtime that drops all outputs of its core.
struct MuteRuntime final : CoreFeed, QueryContext {
    void submit(const core::Input& input) override { driver.submit(input); }
    void finish_batch() override {
        (void)driver.ready();
        driver.advance();
    }
    void execute_outputs() override { ++batches; }
    [[nodiscard]] Zxid log_needed() const override { return {}; }
    [[nodiscard]] const core::Core& core() const override { return *driver; }
    [[nodiscard]] ServerStats stats() const override { return {}; }
    [[nodiscard]] wire::HealthRecord health(Millis) const override { return {}; }

    CoreDriver driver;
    int batches = 0;
};

}  // namespace

TEST_CASE("a word ends the batch, and a reset of the statistics keeps the count of bytes", "[server][clients]") {
    boost::asio::io_context io;
    config::Config config;
    config.words = {"*"};
    MuteRuntime runtime;
    runtime.driver.open({}, {});
    RateLimitedLog warnings;
    EventLog event_log(config, warnings);
    SecurityShell security(io, config, runtime, warnings);
    WordHandler words(config, runtime, [](bool) {});
    ClientShell shell(runtime.driver, runtime, security, event_log, words);
    shell.open(io, {});
    REQUIRE(shell.server().listen("127.0.0.1", 0));
    const auto stats = [&] {
        ServerStats now;
        shell.add_stats(now);
        return now;
    };

    boost::asio::ip::tcp::socket client(io);
    client.connect({boost::asio::ip::address_v4::loopback(), shell.server().port()});
    client.write_some(boost::asio::buffer("ruok", 4));
    while (stats().words_sent == 0) io.run_one();
    CHECK(runtime.batches == 1);
    CHECK(stats().words_received == 1);
    shell.reset_statistics();
    CHECK(stats().words_received == 0);
    CHECK(stats().bytes_received == 4);
}

}  // namespace zabd::server
