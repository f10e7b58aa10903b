#include "server/shells.hpp"

#include "server/system/server_log.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"
#include "tests/waiting.hpp"

#include <boost/asio/io_context.hpp>

namespace zabd::server {
namespace {

struct CountingOwner final : Shells::Owner {
    void on_outputs_executed() override { ++batches; }
    bool reopen(DataAccess::Work) override { return false; }
    [[nodiscard]] bool may_move_ports() const override { return false; }
    void show_status(const std::string&) override {}

    int batches = 0;
};

}  // namespace

TEST_CASE("a query follows the open batch, and closed shells free their data", "[server][shells]") {
    set_log_level(LogLevel::kOff);
    const storage::TemporaryDirectory directory;
    config::Config config;
    config.data_dir = config.log_dir = directory.path();
    boost::asio::io_context io;
    Repairs repairs;
    CountingOwner owner;
    Shells shells(io, config, repairs, owner);
    REQUIRE(shells.recover({}));
    shells.open_clients();
    shells.update_time();
    CHECK(owner.batches > 0);

    std::optional<bool> executed;
    shells.queries().ask([&](QueryContext&) { owner.batches = 0; });
    shells.queries().ask([&](QueryContext&) { executed = owner.batches > 0; });
    REQUIRE(waiting::run_until(io, [&] { return executed.has_value(); }));
    CHECK(*executed);

    shells.finish_log();
    shells.finish_checkpoint();
    shells.close();
    StorageShell next(io, config, shells);
    CHECK(next.open({[](core::Recovered) {}, [](core::LogRecovered) {}}, config.checkpoint));
}

}  // namespace zabd::server
