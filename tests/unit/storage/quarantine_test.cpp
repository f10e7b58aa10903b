#include "storage/repair.hpp"
#include "tests/catch.hpp"
#include "tests/unit/storage/disk_calls.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <cerrno>
#include <fstream>

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;
namespace fs = std::filesystem;

namespace {

StorageOptions options_for(const fs::path& root, const fs::path& log_root = {}) {
    return {.data_root = root, .log_root = log_root.empty() ? root : log_root, .log = {.retain_bytes = 0}};
}

/// What a member's start does about damage.
Result<fs::path> put_aside(const StorageOptions& options) {
    const Layout layout(options.data_root, options.log_root);
    const auto metadata = read_metadata(real_file_system(), layout).value().value();
    return replace_generation({real_file_system(), layout, metadata.identity}, metadata.hard_state, {});
}

void flip_bit(const fs::path& path, std::uint64_t offset) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(static_cast<std::streamoff>(offset));
    const auto byte = static_cast<char>(file.get() ^ 1);
    file.seekp(static_cast<std::streamoff>(offset));
    file.put(byte);
}

struct Damage {
    const char* name;
    std::function<void(const fs::path& zabd)> make;
    const char* told;
};

const std::vector<Damage> kDamages{
    {"a record of the log has rotted", [](const fs::path& zabd) { flip_bit(zabd / "log/0000000000000001.log", 4300); },
     "0000000000000001.log: corrupt at byte"},
    {"the log has lost its segments", [](const fs::path& zabd) { fs::remove(zabd / "log/0000000000000001.log"); },
     "the log is lost"},
    {"the log is gone", [](const fs::path& zabd) { fs::remove_all(zabd / "log"); }, "the log is lost"},
    {"log and checkpoint are gone",
     [](const fs::path& zabd) {
         fs::remove_all(zabd / "log");
         fs::remove_all(zabd / "checkpoint");
     },
     "the log is lost"},
    {"the checkpoint's head has rotted", [](const fs::path& zabd) { flip_bit(zabd / "checkpoint/head", 100); },
     "fails its checksum"},
};

void check_empty(const StoredServer& server) {
    CHECK(server.nodes.empty());
    CHECK(server.records.empty());
    CHECK_FALSE(server.storage.checkpoint_found.present);
    CHECK(server.storage.log_found.zxid_last == Zxid{});
    const auto& state = server.storage.hard_state_found;
    CHECK_FALSE(state.has_history);
    CHECK(state.accepted_epoch == 2);
    CHECK(state.current_epoch == 1);
    CHECK(state.generation > 0);
}

}  // namespace

TEST_CASE("Z-15 S-07 S-08: a member whose disk is corrupt starts empty, and says that it has no history",
          "[storage][recovery]") {
    const auto damage = GENERATE(from_range(kDamages));
    CAPTURE(damage.name);
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    const auto zabd = directory.path() / "zabd";
    make_server(options, 9, 5);
    damage.make(zabd);
    const auto found = StoredServer(options).error;
    CHECK(found.code == ErrorKind::kCorrupt);
    CHECK_THAT(found.where, ContainsSubstring(damage.told));
    CHECK(put_aside(options).value() == zabd / "quarantine-1");
    {
        StoredServer server(options);
        REQUIRE(server.error.where.empty());
        check_empty(server);
        server.start();
        server.append(Zxid::of(3, 1), 2);
        server.stop();
    }
    const StoredServer again(options);
    REQUIRE(again.error.where.empty());
    CHECK_FALSE(again.storage.hard_state_found.has_history);
    CHECK(again.storage.log_found.zxid_last == Zxid::of(3, 2));
    CHECK(fs::exists(zabd / "quarantine-1") == (std::string(damage.name) != "log and checkpoint are gone"));
}

TEST_CASE("S-13: a standalone server refuses to start on corruption, and changes nothing", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    make_server(options, 9, 5);
    flip_bit(directory.path() / "zabd/log/0000000000000001.log", 4300);
    const StoredServer server(options);
    CHECK(server.error.code == ErrorKind::kCorrupt);
    CHECK_FALSE(fs::exists(directory.path() / "zabd" / "quarantine-1"));
}

TEST_CASE("what the visitor finds corrupt is corruption as well", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    make_server(options, 9, 5);
    const StoredServer server(options, [](const CheckpointSummary& summary) -> Result<void> {
        if (summary.present) return failure(ErrorKind::kCorrupt, "the digest is another one");
        return {};
    });
    CHECK(server.error.code == ErrorKind::kCorrupt);
    CHECK(server.error.where == "the digest is another one");
}

TEST_CASE("an error that is no corruption ends the start of a member too", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    make_server(options, 9, 5);
    const StoredServer server(
        options, [](const CheckpointSummary&) { return failure(ErrorKind::kUnsupported, "of another time"); });
    CHECK(server.error.code == ErrorKind::kUnsupported);
}

TEST_CASE("log and checkpoint in directories of their own are put aside where they are", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const TemporaryDirectory log_directory;
    const auto options = options_for(directory.path(), log_directory.path());
    make_server(options, 9, 5);
    flip_bit(directory.path() / "zabd/checkpoint/head", 100);
    REQUIRE(put_aside(options));
    const StoredServer server(options);
    REQUIRE(server.error.where.empty());
    check_empty(server);
    CHECK(fs::exists(directory.path() / "zabd/quarantine-1/checkpoint/head"));
    CHECK(fs::exists(log_directory.path() / "zabd/quarantine-1/log/0000000000000001.log"));
}

TEST_CASE("Z-15: killed at any call of the disk, a quarantine never leaves an empty server that claims a history",
          "[storage][recovery][sweep]") {
    const auto damage = GENERATE(from_range(kDamages));
    CAPTURE(damage.name);
    const TemporaryDirectory top;
    make_server(options_for(top.path() / "made"), 9, 5);
    damage.make(top.path() / "made" / "zabd");
    int exit_code = DiskCalls::kKilled;
    for (std::uint64_t call = 1; exit_code == DiskCalls::kKilled; ++call) {
        CAPTURE(call);
        const auto options = options_for(top.path() / "copy");
        fs::remove_all(options.data_root);
        fs::copy(top.path() / "made", options.data_root, fs::copy_options::recursive);
        exit_code = run_forked([&] {
                        DiskCalls::instance().die_before(call);
                        const bool moved = put_aside(options).has_value();
                        const StoredServer server(options);
                        DiskCalls::instance().die_before(0);
                        ::_exit(moved ? 0 : 1);
                    }).exit_code;
        REQUIRE((exit_code == 0 || exit_code == DiskCalls::kKilled));
        if (!StoredServer(options).storage.log) REQUIRE(put_aside(options));
        const StoredServer server(options);
        INFO(server.error.where);
        REQUIRE(server.error.where.empty());
        REQUIRE_FALSE(server.storage.hard_state_found.has_history);
        REQUIRE(server.storage.hard_state_found.accepted_epoch == 2);
        REQUIRE(server.storage.log_found.zxid_last == Zxid{});
        REQUIRE_FALSE(server.storage.checkpoint_found.present);
    }
}

TEST_CASE("Z-15: a fresh directory has no history, and a lost hard state is corruption", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    {
        const StoredServer server(options);
        CHECK(server.storage.hard_state_found.generation == 0);
        CHECK_FALSE(server.storage.hard_state_found.has_history);
        CHECK(server.error.where.empty());
    }
    fs::remove(directory.path() / "zabd" / "hard-state");
    const StoredServer server(options);
    CHECK(server.error.code == ErrorKind::kCorrupt);
    CHECK_THAT(server.error.where, ContainsSubstring("hard-state: is missing"));
}

TEST_CASE("what a crash left of other generations is removed", "[storage][recovery]") {
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    make_server(options, 9, 5);
    fs::create_directories(directory.path() / "zabd" / "log.1");
    fs::create_directories(directory.path() / "zabd" / "checkpoint.1" / "half");
    const StoredServer server(options);
    REQUIRE(server.error.where.empty());
    CHECK(server.nodes.size() == 5);
    CHECK_FALSE(fs::exists(directory.path() / "zabd" / "log.1"));
    CHECK_FALSE(fs::exists(directory.path() / "zabd" / "checkpoint.1"));
}

TEST_CASE("S-14: a quarantine that finds no space is repeated by the next start", "[storage][quarantine]") {
    const auto failures = GENERATE(values<DiskCalls::Failures>({{.rename = ENOSPC}, {.make_directory = EDQUOT}}));
    const TemporaryDirectory directory;
    const auto options = options_for(directory.path());
    make_server(options, 9, 5);
    flip_bit(directory.path() / "zabd" / "checkpoint" / "head", 100);
    DiskCalls::instance().fail(failures);
    for (int attempt = 0; attempt < 3; ++attempt) CHECK(put_aside(options).error().code == ErrorKind::kNoSpace);
    DiskCalls::instance().fail({});
    REQUIRE(put_aside(options));
    const StoredServer server(options);
    REQUIRE(server.error.where.empty());
    CHECK(fs::exists(directory.path() / "zabd/quarantine-1/log"));
    CHECK_FALSE(server.storage.hard_state_found.has_history);
}

TEST_CASE("killed at any call of the disk, a rewrite leaves all of the history or a refusal", "[storage][quarantine]") {
    const TemporaryDirectory top;
    const auto options = options_for(top.path() / "data");
    const auto zxid = Zxid::of(1, 9);
    const std::vector<LogRecord> tail{{Zxid::of(2, 1), Bytes::copy_of(std::string(1 << 20, 'p'))}};
    const IntactHistory history{[&](const auto& visit) { visit(image_of(zxid, 1, "new")); }, zxid, tail};
    make_server(options_for(top.path() / "made"), 9, 5);
    auto metadata = read_metadata(real_file_system(), Layout(top.path() / "made")).value().value();
    metadata.hard_state.timelines = {{.id = TimelineId{7}}};
    fs::remove_all(top.path() / "made/zabd/log");
    REQUIRE(forget_origin(Layout(top.path() / "made")));  // as a repair does
    int exit_code = DiskCalls::kKilled;
    for (std::uint64_t call = 1; exit_code == DiskCalls::kKilled; ++call) {
        CAPTURE(call);
        fs::remove_all(options.data_root);
        fs::copy(top.path() / "made", options.data_root, fs::copy_options::recursive);
        exit_code = run_forked([&] {
                        DiskCalls::instance().die_before(call);
                        const Generations generations(real_file_system(), Layout(options.data_root), metadata.identity);
                        ::_exit(replace_generation(generations, metadata.hard_state, history) ? 0 : 1);
                    }).exit_code;
        const StoredServer server(options);
        if (!server.storage.log && server.error.code == ErrorKind::kCorrupt && exit_code == DiskCalls::kKilled)
            continue;
        REQUIRE(server.error.where == "");
        REQUIRE(server.nodes.at(NodeId::kRoot) == "new");
        REQUIRE(server.records == std::vector{tail[0].zxid});
        REQUIRE(
            (static_cast<const HardState&>(server.found.hard_state) == static_cast<HardState&>(metadata.hard_state)));
        REQUIRE(fs::exists(options.data_root / "zabd/quarantine-1/checkpoint/head"));
    }
    CHECK(exit_code == 0);
}
