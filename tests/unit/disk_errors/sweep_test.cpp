// Fails each call of the disk in a start, an install and a repair: once with each of three errors, and for good. When
// the cause is gone, the server must start with all its data.
#include "server/maintenance/repairs.hpp"
#include "server/maintenance/stored_state.hpp"
#include "server/runtime.hpp"
#include "server/system/server_log.hpp"
#include "storage/contents.hpp"
#include "storage/snapshot_installer.hpp"
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "tests/unit/disk_errors/failing_calls.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <sys/resource.h>

#include <fstream>

namespace zabd::test {

namespace {

namespace fs = std::filesystem;

/// A stopped server with a dataLogDir. Its checkpoint has half of its transactions.
class Stopped {
public:
    explicit Stopped(bool member) {
        server::set_log_level(server::LogLevel::kOff);
        fs::create_directories(layout_.root());
        std::ofstream(layout_.root() / "myid") << 1;
        auto text = "clientPort=0\ndataDir=" + layout_.root().string() + "\ndataLogDir=" + layout_.log_root().string();
        if (member)
            text +=
                "\ninitLimit=5\nsyncLimit=2\nserver.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4\nserver.3=127.0.0.1:5:6";
        config_ = config::parse_config(text, "zoo.cfg").value();

        storage::StoredServer stored(options());
        stored.start();
        write("/in-the-checkpoint");
        memory_.step(core::FlushImages{});
        for (const auto& images : memory_.checkpoints()) stored.storage.checkpoint->put(images);
        write("/in-the-log");
        for (const auto& [zxid, txn] : memory_.log()) {
            stored.storage.log->append(zxid, txn);
            stored.storage.log->flush();
            stored.await_durable(zxid);
        }
        stored.save([&](storage::StoredHardState& state) {
            state.accepted_epoch = member ? 2 : 0;
            state.has_history = true;
        });
        stored.stop();
        metadata_ = server_metadata();
    }

    /// Only in memory.
    void write(std::string_view path) { REQUIRE(memory_.create(memory_.connect(), path) == wire::ErrorCode::kOk); }
    [[nodiscard]] const core::Core& memory() const { return memory_.core(); }
    [[nodiscard]] std::uint64_t digest() const { return memory().inspect().status().digest; }
    [[nodiscard]] const storage::Metadata& metadata() const { return metadata_; }
    [[nodiscard]] const storage::Layout& layout() const { return layout_; }
    [[nodiscard]] const config::Config& config() const { return config_; }
    [[nodiscard]] storage::StorageOptions options() const {
        return {.data_root = layout_.root(), .log_root = layout_.log_root(), .log = {.segment_bytes = 64 << 10}};
    }
    [[nodiscard]] auto quarantines() const { return quarantines_in(storage::real_file_system(), layout_).value(); }

    /// Ends the process. An error of the disk must not be reported as corruption, whose remedy is to discard data.
    [[noreturn]] void start(const CallFault& fault) const {
        inject(fault);
        const auto runtime = server::Runtime::open(config_);
        end_fault();
        if (!runtime) (void)std::fputs(runtime.error().where.c_str(), stderr);
        ::_exit(runtime ? 0 : runtime.error().code == ErrorKind::kCorrupt ? kRefused : kFailed);
    }

    /// Runs `attempt` with each fault, in a process of its own and on the present files. Then starts the server
    /// without a fault, and calls `check`.
    void sweep(const std::function<void(const CallFault&)>& attempt, const std::function<void()>& check) const {
        fs::rename(top_.path() / "now", top_.path() / "before");
        const auto run = [&](const CallFault& fault) {
            fs::remove_all(top_.path() / "now");
            fs::copy(top_.path() / "before", top_.path() / "now", fs::copy_options::recursive);
            return storage::run_forked([&]() noexcept {
                const rlimit no_core_dump{};
                ::setrlimit(RLIMIT_CORE, &no_core_dump);
                attempt(fault);
            });
        };
        REQUIRE(run({}).exit_code == 0);
        const auto calls = calls_counted();
        REQUIRE(calls > 50);
        for (std::uint64_t call = 1; call <= calls; ++call)
            for (const auto& fault : {CallFault{call, EACCES}, {call, EIO}, {call, EMFILE}, {call, EIO, true}}) {
                const auto failed = run(fault);
                const auto started = storage::run_forked([&] { start({}); });
                CAPTURE(call, fault.error, fault.lasts, failed.said, started.said);
                CHECK((failed.exit_code == 0 || failed.exit_code == kFailed));
                CHECK(started.exit_code == 0);
                check();
            }
    }

private:
    static constexpr int kFailed = 1;
    static constexpr int kRefused = 2;

    [[nodiscard]] storage::Metadata server_metadata() const {
        return read_metadata(storage::real_file_system(), layout_).value().value_or(storage::Metadata{});
    }

    storage::TemporaryDirectory top_{fs::is_directory("/dev/shm") ? "/dev/shm" : fs::temp_directory_path()};
    storage::Layout layout_{top_.path() / "now/data", top_.path() / "now/log"};
    config::Config config_;
    core::test::Server memory_;
    storage::Metadata metadata_;
};

/// 0: there is no whole history.
std::uint64_t digest_in(const storage::Layout& place) {
    const auto stored = server::read_stored_state(place);
    return stored && stored->has_history() && stored->losses.empty() ? stored->state->state().tree.digest() : 0;
}

/// A start refuses that, though the checkpoint has the record.
void corrupt_first_record(const storage::Layout& layout) {
    std::fstream(layout.log(0) / storage::segment_name(1)).seekp(storage::kBlockBytes + storage::kBatchHeaderBytes)
        << "rot";
}

}  // namespace

TEST_CASE("S-12: no error at a start costs data, or begins a repair") {
    const Stopped server(GENERATE(false, true));
    fs::create_directories(server.layout().checkpoint(1));  // of a snapshot that broke off
    server.sweep([&](const CallFault& fault) { server.start(fault); },
                 [&] {
                     CHECK(digest_in(server.layout()) == server.digest());
                     CHECK(server.quarantines().empty());
                 });
}

TEST_CASE("any error in an install leaves the old state or the new one") {
    Stopped server(true);
    const auto former = server.digest();
    server.write("/in-the-snapshot");
    const auto install = [&](const CallFault& fault) {
        const auto generations =
            storage::Generations(storage::real_file_system(), server.layout(), server.metadata().identity);
        const auto hard_state = open_hard_state(generations.files(), server.layout()).value();
        storage::SnapshotInstaller installer(generations, 0);
        inject(fault);
        server.memory().inspect().for_each_images(
            [&](StateImages images) { installer.put(std::move(images), !installer.has_draft()); });
        const auto installed = installer.finish(server.memory().inspect().zxid_applied(), [&](auto generation) {
            return hard_state->save({hard_state->current(), generation});
        });
        if (installed) installer.drop();
        ::_exit(installed && installer.work() ? 0 : 1);
    };
    std::set<std::uint64_t> digests;
    server.sweep(install, [&] {
        digests.insert(digest_in(server.layout()));
        CHECK(server.quarantines().empty());
    });
    CHECK(digests == std::set{former, server.digest()});
}

TEST_CASE("any error in a sole voter's repair from its files leaves all data") {
    const Stopped server(false);
    corrupt_first_record(server.layout());
    server.sweep([&](const CallFault& fault) { server.start(fault); },
                 [&] {
                     CHECK(digest_in(server.layout()) == server.digest());
                     CHECK_FALSE(server.quarantines().empty());
                 });
}

TEST_CASE("any error in a member's repair leaves its promises, and its former data in quarantine") {
    const Stopped server(true);
    corrupt_first_record(server.layout());
    server.sweep([&](const CallFault& fault) { server.start(fault); },
                 [&] {
                     const auto state =
                         open_hard_state(storage::real_file_system(), server.layout()).value()->current();
                     CHECK((state.accepted_epoch == 2 && !state.has_history));
                     REQUIRE(server.quarantines().size() == 1);
                     CHECK(digest_in(server.quarantines().front()) == server.digest());
                 });
}

TEST_CASE("after any error, a repair from memory can be repeated") {
    const Stopped server(true);
    fs::remove_all(server.layout().log_home());
    const auto repair = [&](const CallFault& fault) {
        const auto attempt = [&]() -> Result<fs::path> {
            const auto& [identity, state] = server.metadata();
            const auto directory = ZABD_TRY(storage::DataDir::reclaim(server.layout(), identity));
            return replace_generation({storage::real_file_system(), directory->layout(), identity}, state,
                                      server::history_in_memory(server.memory(), false));
        };
        inject(fault);
        const auto first = attempt();
        end_fault();
        ::_exit(first || attempt() ? 0 : 2);
    };
    server.sweep(repair, [&] { CHECK(digest_in(server.layout()) == server.digest()); });
}

}  // namespace zabd::test
