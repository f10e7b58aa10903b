#include "server/data/storage_shell.hpp"

#include "server/maintenance/repairs.hpp"
#include "server/system/server_log.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/temporary_directory.hpp"
#include "tests/waiting.hpp"
#include "wire/txns.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>

#include <fstream>
#include <optional>
#include <variant>
#include <vector>

using namespace zabd;
using namespace zabd::server;

namespace {

Bytes text(const std::string& value) { return Bytes::copy_of(value); }

/// A storage whose core is this test: what it is told is kept.
class Disk final : public CoreFeed {
public:
    explicit Disk(const std::filesystem::path& directory, bool member = false, Zxid committed = {})
        : config_(config_in(directory, member)) {
        set_log_level(LogLevel::kOff);
        const auto on_state = [this](core::Recovered found) {
            recovered.emplace(std::move(found));
            records.clear();
        };
        const auto on_record = [this](core::LogRecovered record) { records.push_back(record.zxid); };
        const auto open = [&] {
            return shell.open({.on_state = on_state, .on_record = on_record}, config_.checkpoint, {committed});
        };
        auto opened = open();
        if (member && !opened && opened.error().code == ErrorKind::kCorrupt) {  // as Runtime::open() does
            Repairs repairs;
            repairs.note(zab::Fault::kCorrupt, opened.error().where);
            REQUIRE(repairs.execute(config_, {}));
            opened = open();
        }
        INFO((opened ? "" : opened.error().where));
        REQUIRE(opened);
        shell.start();
    }
    ~Disk() { stop(); }

    void submit(const core::Input& input) override {
        if (const auto* one = std::get_if<core::LogDurable>(&input)) durable = one->up_to;
        if (const auto* one = std::get_if<core::LogTruncated>(&input)) truncated.push_back(one->up_to);
        if (const auto* one = std::get_if<core::SnapshotInstalled>(&input)) installed = one->zxid;
        if (const auto* one = std::get_if<core::LogRead>(&input)) read.push_back(*one);
        if (std::holds_alternative<core::HardStateSaved>(input)) ++states_saved;
    }
    void finish_batch() override {}
    void execute_outputs() override {}
    [[nodiscard]] Zxid log_needed() const override { return kZxidUnknown; }

    void append(Zxid zxid) {
        core::AppendToLog output{zxid, text("txn")};
        shell.execute(output);
    }
    template <class Output>
    void execute(Output output) {
        shell.execute(output);
    }
    template <class Condition>
    void run_until(const Condition& holds) {
        if (shell.unflushed() > 0) shell.flush();
        const auto busy = boost::asio::make_work_guard(io_);  // so that the loop sleeps while the disk works
        REQUIRE(waiting::run_until(io_, holds));
    }
    void stop() {
        if (std::exchange(stopped_, true)) return;
        shell.stop_log();
        shell.stop_checkpoint();
    }

    std::optional<core::Recovered> recovered;
    std::vector<Zxid> records;
    Zxid durable;
    std::vector<Zxid> truncated;
    std::optional<Zxid> installed;
    std::vector<core::LogRead> read;
    int states_saved = 0;

private:
    static config::Config config_in(const std::filesystem::path& directory, bool member) {
        config::Config config;
        config.data_dir = config.log_dir = directory / "data";
        if (member) {
            config.ensemble = config::Ensemble{.self = ServerId{1},
                                               .servers = {},
                                               .membership = zab::Membership({ServerId{1}, ServerId{2}}),
                                               .config_text = {}};
        }
        return config;
    }

    const config::Config config_;
    boost::asio::io_context io_;
    bool stopped_ = false;

public:
    StorageShell shell{io_, config_, *this};  // below what it uses
};

LogRecord session_opened_at(Zxid zxid) {
    const wire::TxnHeader header{
        .session = static_cast<SessionId>(zxid.value), .zxid = zxid, .type = wire::OpCode::kCreateSession};
    return {zxid, text(wire::encoded(header) + wire::encoded(wire::CreateSessionTxn{4000}))};
}

/// The images of a state with the node /a.
StateImages images_of_one_node(Zxid zxid) {
    znode::State state;
    state.tree.create({.path = "/a",
                       .data = text("x"),
                       .acl = state.acls.intern({{wire::kAllPermissions, {"world", "anyone"}}}),
                       .zxid = zxid,
                       .time_ms = 1,
                       .parent_creations = 1});
    auto images = state.images();
    images.zxid = zxid;
    images.digest = state.tree.digest();
    return images;
}

}  // namespace

TEST_CASE("what was appended is told when it is durable, and is there after a restart", "[server][storage_shell]") {
    const storage::TemporaryDirectory directory;
    {
        Disk disk{directory.path()};
        disk.append(Zxid{1});
        disk.append(Zxid{2});
        disk.run_until([&] { return disk.durable == Zxid{2}; });
    }
    const Disk disk{directory.path()};
    CHECK(disk.records == std::vector<Zxid>{Zxid{1}, Zxid{2}});
    CHECK(disk.recovered->log_begin == Zxid{});
}

TEST_CASE("a truncation is told, and the log goes on behind it", "[server][storage_shell]") {
    const storage::TemporaryDirectory directory;
    {
        Disk disk{directory.path(), true};
        for (const std::uint64_t n : {1, 2, 3}) disk.append(Zxid{n});
        disk.run_until([&] { return disk.durable == Zxid{3}; });
        disk.execute(core::TruncateLog{Zxid{1}});
        disk.append(Zxid::of(1, 1));
        disk.run_until([&] { return disk.durable == Zxid::of(1, 1); });
        CHECK(disk.truncated == std::vector<Zxid>{Zxid{1}});
        disk.execute(core::ReadLog{.tag = 7, .after = Zxid{}, .bytes_max = 1000});
        disk.run_until([&] { return !disk.read.empty(); });
        CHECK(disk.read[0].tag == 7);
        REQUIRE(disk.read[0].records.size() == 2);
        CHECK(disk.read[0].records[1].zxid == Zxid::of(1, 1));
    }
    const Disk disk{directory.path(), true};
    CHECK(disk.records == std::vector<Zxid>{Zxid{1}, Zxid::of(1, 1)});
}

TEST_CASE("hard states are saved in order", "[server][storage_shell]") {
    const storage::TemporaryDirectory directory;
    const HardState last{.accepted_epoch = 9, .current_epoch = 8, .has_history = true, .secret = {1, 2, 3}};
    {
        Disk disk{directory.path(), true};
        disk.append(Zxid{1});
        disk.run_until([&] { return disk.durable == Zxid{1}; });
        disk.execute(core::SaveHardState{{.accepted_epoch = 1}});
        disk.execute(core::SaveHardState{last});
        disk.run_until([&] { return disk.states_saved == 2; });
    }
    CHECK(Disk{directory.path(), true}.recovered->hard_state == last);
}

TEST_CASE("an installed snapshot takes the place of all there was, and what came behind it follows",
          "[server][storage_shell]") {
    const storage::TemporaryDirectory directory;
    const auto at = Zxid::of(2, 5);
    {
        Disk disk{directory.path(), true};
        disk.append(Zxid{1});
        disk.run_until([&] { return disk.durable == Zxid{1}; });
        disk.execute(core::PutInstall{.begins = true, .images = images_of_one_node(at)});
        disk.execute(core::FinishInstall{at});
        disk.append(Zxid::of(2, 6));
        disk.execute(core::SaveHardState{{.accepted_epoch = 2, .current_epoch = 2, .has_history = true}});
        CHECK(disk.states_saved == 0);
        disk.run_until([&] { return disk.installed && disk.durable == Zxid::of(2, 6) && disk.states_saved == 1; });
        CHECK(*disk.installed == at);
    }
    const Disk disk{directory.path(), true};
    CHECK(disk.recovered->zxid == at);
    CHECK(disk.recovered->state.tree.find("/a") != nullptr);
    CHECK(disk.recovered->hard_state.current_epoch == 2);
    CHECK(disk.records == std::vector<Zxid>{Zxid::of(2, 6)});
}

TEST_CASE("a member whose log is corrupt begins anew, without a history", "[server][storage_shell]") {
    const storage::TemporaryDirectory directory;
    {
        Disk disk{directory.path(), true};
        disk.append(Zxid{1});
        disk.execute(core::SaveHardState{{.accepted_epoch = 4, .current_epoch = 4, .has_history = true}});
        disk.run_until([&] { return disk.durable == Zxid{1} && disk.states_saved == 1; });
    }
    for (const auto& file : std::filesystem::directory_iterator{directory.path() / "data/zabd/log"})
        std::filesystem::resize_file(file.path(), 100);
    const Disk disk{directory.path(), true};
    CHECK(disk.records.empty());
    CHECK(disk.recovered->fresh);
    CHECK_FALSE(disk.recovered->hard_state.has_history);
    CHECK(disk.recovered->hard_state.accepted_epoch == 4);
}

TEST_CASE("a hot start applies what is committed, and the next checkpoint has that", "[server][preload]") {
    const storage::TemporaryDirectory directory;
    {
        Disk disk(directory.path(), true);
        for (const auto zxid : {Zxid::of(1, 1), Zxid::of(2, 1), Zxid::of(3, 1), Zxid::of(3, 2)})
            disk.execute(core::AppendToLog{zxid, session_opened_at(zxid).txn});
    }
    CHECK(Disk(directory.path(), true, Zxid::of(1, 1)).records.size() == 3);
    for (const auto committed : {Zxid::of(3, 1), Zxid{}}) {
        const Disk disk(directory.path(), true, committed);
        CHECK(disk.recovered->zxid == Zxid::of(3, 1));
        CHECK(disk.recovered->sessions.size() == 3);
        CHECK(disk.recovered->epoch_ends == std::vector{Zxid::of(1, 1), Zxid::of(2, 1)});
        CHECK(disk.records == std::vector{Zxid::of(3, 2)});
    }
}

TEST_CASE("a preload that has applied more than the old process is refused", "[server][preload]") {
    const storage::TemporaryDirectory directory;
    auto preloaded = std::make_unique<PreloadedState>();
    preloaded->loader = std::make_unique<StateLoader>(1 << 20);
    for (const auto zxid : {Zxid::of(1, 1), Zxid::of(1, 2)}) preloaded->loader->apply(session_opened_at(zxid));
    const auto opened = Disk(directory.path()).shell.open({}, {}, {Zxid::of(1, 1), std::move(preloaded)});
    REQUIRE_FALSE(opened);
    CHECK(opened.error().where == "zxid=0x100000002 is not known to be committed");
}
