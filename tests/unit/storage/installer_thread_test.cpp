#include "storage/installer_thread.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/disk_calls.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <cerrno>
#include <csignal>
#include <future>
#include <set>
#include <thread>

using namespace zabd;
using namespace zabd::storage;
namespace fs = std::filesystem;

namespace {

constexpr auto kSnapshotZxid = Zxid::of(2, 50);
constexpr std::uint64_t kSnapshotNodes = 20;

StorageOptions installer_options(const fs::path& root) {
    return {.data_root = root, .log_root = {}, .log = {.segment_bytes = 64 << 10, .retain_bytes = 0}};
}

void put_snapshot(InstallerThread& installer, const std::string& data) {
    for (std::uint64_t id = 1; id <= kSnapshotNodes; ++id) installer.put(image_of(kSnapshotZxid, id, data), id == 1);
}

/// As a server does it: what was in use goes, what is new is started and written to.
void switch_generation(StoredServer& server) {
    std::promise<Installed> done;
    server.storage.installer->finish(kSnapshotZxid, [&](Installed installed) { done.set_value(std::move(installed)); });
    auto installed = done.get_future().get();
    CHECK(installed.zxid == kSnapshotZxid);
    auto old_log = std::exchange(server.storage.log, std::move(installed.log));
    auto old_checkpoint = std::exchange(server.storage.checkpoint, std::move(installed.checkpoint));
    server.start();
    server.append(Zxid{kSnapshotZxid.value + 1}, 3);
    server.storage.checkpoint->put(image_of(Zxid{kSnapshotZxid.value + 1}, kSnapshotNodes + 1, "behind"));
    server.storage.installer->retire(std::move(old_log), std::move(old_checkpoint));
    server.await_durable(Zxid{kSnapshotZxid.value + 3});
}

Error await_lack_of_space(const InstallerThread& installer) {
    for (;; std::this_thread::yield())
        if (const auto lack = installer.disk_full_error()) return *lack;
}

std::set<std::string> names_in(const fs::path& directory) {
    std::set<std::string> names;
    for (const auto& entry : fs::directory_iterator(directory)) names.insert(entry.path().filename());
    return names;
}

}  // namespace

TEST_CASE("a snapshot takes the place of log and checkpoint", "[storage][install]") {
    const TemporaryDirectory directory;
    const auto options = installer_options(directory.path());
    make_server(options, 9, 5);
    {
        StoredServer server(options);
        CHECK(server.nodes.size() == 5);
        server.start();
        put_snapshot(*server.storage.installer, "new");
        switch_generation(server);
        server.stop();
        CHECK(server.storage.log->stats().size_bytes > 0);
    }
    const StoredServer server(options);
    CHECK(server.error.where.empty());
    CHECK(server.storage.hard_state_found.generation == 1);
    CHECK(server.storage.hard_state_found.accepted_epoch == 2);
    CHECK(server.storage.hard_state_found.has_history);
    CHECK(server.nodes.size() == kSnapshotNodes + 1);
    CHECK(server.nodes.at(NodeId{3}) == "new");
    CHECK(server.storage.checkpoint_found.zxid == Zxid{kSnapshotZxid.value + 1});
    CHECK(server.storage.log_found.zxid_begin == kSnapshotZxid);
    CHECK(server.records == std::vector<Zxid>{Zxid{kSnapshotZxid.value + 2}, Zxid{kSnapshotZxid.value + 3}});
    CHECK(names_in(directory.path() / "zabd") == std::set<std::string>{"checkpoint.1", "format", "hard-state", "lock",
                                                                       "log.1", "origin", "origin-link",
                                                                       "running.log"});
}

TEST_CASE("one snapshot after the other can be installed, also in one life", "[storage][install]") {
    const TemporaryDirectory directory;
    const auto options = installer_options(directory.path());
    make_server(options, 9, 5);
    for (std::uint64_t life = 0; life < 2; ++life) {
        StoredServer server(options);
        server.start();
        for (std::uint64_t n = 1; n <= 2; ++n) {
            put_snapshot(*server.storage.installer, "install " + std::to_string(2 * life + n));
            switch_generation(server);
        }
        server.stop();
    }
    const StoredServer server(options);
    CHECK(server.storage.hard_state_found.generation == 4);
    CHECK(server.nodes.at(NodeId{3}) == "install 4");
}

TEST_CASE("Z-12: a snapshot that broke off leaves nothing behind", "[storage][install]") {
    const TemporaryDirectory directory;
    const auto options = installer_options(directory.path());
    make_server(options, 9, 5);
    const bool dropped = GENERATE(false, true);
    CAPTURE(dropped);
    {
        StoredServer server(options);
        server.start();
        auto& installer = *server.storage.installer;
        put_snapshot(installer, "partial");
        if (dropped) {
            installer.drop();
            installer.put(image_of(kSnapshotZxid, 77, "partial too"), true);
            put_snapshot(installer, "whole");
            switch_generation(server);
        }
        server.stop();
    }
    const StoredServer server(options);
    CHECK(server.error.where.empty());
    CHECK(server.nodes.size() == (dropped ? kSnapshotNodes + 1 : 5));
    CHECK(server.nodes.at(NodeId{3}) == (dropped ? "whole" : "old"));
    CHECK(names_in(directory.path() / "zabd").size() == 8);
}

TEST_CASE("S-14: a snapshot waits whichever call finds no space, and says where", "[storage][install]") {
    struct Case {
        const char* name;
        DiskCalls::Failures failures;
    };
    const auto c = GENERATE(values<Case>({
        {"no blocks for a file", {.allocate = ENOSPC}},
        {"no inode for a directory", {.make_directory = ENOSPC}},
        {"a quota refuses syncs", {.sync = EDQUOT}},
    }));
    CAPTURE(c.name);
    const TemporaryDirectory directory;
    const auto options = installer_options(directory.path());
    make_server(options, 9, 5);
    {
        StoredServer server(options);
        server.start();
        auto& installer = *server.storage.installer;
        DiskCalls::instance().fail(c.failures);
        put_snapshot(installer, "given up");
        CHECK(await_lack_of_space(installer).where.starts_with(directory.path().string()));
        installer.drop();
        put_snapshot(installer, "whole");
        DiskCalls::instance().fail({});
        switch_generation(server);
        CHECK_FALSE(installer.disk_full_error());
        server.stop();
        CHECK(server.storage.log->stats().size_bytes > 0);
    }
    const StoredServer server(options);
    CHECK(server.nodes.at(NodeId{3}) == "whole");
}

TEST_CASE("S-01: any other failure of an install stops the server", "[storage][install]") {
    const TemporaryDirectory directory;
    const auto ending = run_forked([&] {
        StoredServer server(installer_options(directory.path()));
        server.start();
        DiskCalls::instance().fail({.make_directory = EIO});
        put_snapshot(*server.storage.installer, "new");
        switch_generation(server);
    });
    CHECK(ending.signal == SIGABRT);
}

TEST_CASE("Z-12 Z-16: killed at any call of the disk, an install leaves the old state or the new one",
          "[storage][install][sweep]") {
    const TemporaryDirectory top;
    make_server(installer_options(top.path() / "made"), 9, 5);
    std::uint64_t call = 1;
    bool old_seen = false;
    bool new_seen = false;
    for (int exit_code = DiskCalls::kKilled; exit_code == DiskCalls::kKilled; ++call) {
        CAPTURE(call);
        const auto options = installer_options(top.path() / "copy");
        fs::remove_all(options.data_root);
        fs::copy(top.path() / "made", options.data_root, fs::copy_options::recursive);
        const auto ending = run_forked([&] {
            StoredServer server(options);
            server.start();
            DiskCalls::instance().die_before(call);
            put_snapshot(*server.storage.installer, "new");
            switch_generation(server);
            server.storage.installer.reset();  // waits for what is being retired
            DiskCalls::instance().die_before(0);
            ::_exit(0);
        });
        exit_code = ending.exit_code;
        INFO(ending.said);
        REQUIRE((exit_code == 0 || exit_code == DiskCalls::kKilled));
        for (int again = 0; again < 2; ++again) {
            const StoredServer server(options);
            INFO(server.error.where);
            REQUIRE(server.error.where.empty());
            REQUIRE(server.storage.hard_state_found.has_history);
            if (server.storage.hard_state_found.generation == 0) {
                old_seen = true;
                REQUIRE(server.nodes.size() == 5);
                REQUIRE(server.storage.log_found.zxid_last == Zxid::of(1, 9));
            } else {
                new_seen = true;
                REQUIRE(server.nodes.size() >= kSnapshotNodes);
                REQUIRE(server.nodes.at(NodeId{3}) == "new");
                REQUIRE(server.storage.log_found.zxid_begin == kSnapshotZxid);
                REQUIRE(server.storage.log_found.zxid_last >= kSnapshotZxid);
            }
            REQUIRE(names_in(options.data_root / "zabd").size() == 8);
        }
    }
    CHECK(call > 40);
    CHECK(old_seen);
    CHECK(new_seen);
}
