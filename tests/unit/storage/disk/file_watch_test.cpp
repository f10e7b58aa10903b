#include "storage/disk/file_watch.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;
namespace fs = std::filesystem;

TEST_CASE("each file that is removed, replaced or overwritten raises the alarm", "[storage][watch]") {
    const std::string name =
        GENERATE("log/0000000000000001.log", "checkpoint/data.mdb", "checkpoint/head", "hard-state");
    const std::string how = GENERATE("removed", "replaced", "overwritten");
    const bool writes = GENERATE(false, true);
    CAPTURE(name, how, writes);
    const TemporaryDirectory top;
    const StorageOptions options{.data_root = top.path() / "data", .log_root = {}};
    const auto file = options.data_root / "zabd" / name, old = top.path() / "old";
    REQUIRE(StoredServer(options).storage.log);
    fs::copy(file, old);
    make_server(options, 9, 5);
    StoredServer server(options);
    server.start();
    fs::create_hard_link(file, top.path() / "a backup");
    fs::permissions(file, fs::perms::owner_all);
    fs::last_write_time(file, fs::file_time_type::clock::now());
    REQUIRE(server.storage.watch->check());

    if (how == "removed") fs::remove(file);
    if (how == "replaced") fs::rename(old, file);
    if (how == "overwritten") fs::copy(old, file, fs::copy_options::overwrite_existing);
    if (writes) {  // they must neither hide it nor end the process
        server.append(Zxid::of(1, 10), 2000);
        server.storage.checkpoint->put(image_of(Zxid::of(1, 6), 6, "new"));
        server.stop();
    }
    CHECK_FALSE(server.storage.watch->check());
    CHECK_THAT(server.storage.watch->finding(), ContainsSubstring(name + ": was " + how));
}

TEST_CASE("the server's own work raises no alarm, whenever the watch looks", "[storage][watch]") {
    const TemporaryDirectory top;
    StoredServer server(
        {.data_root = top.path(), .log_root = {}, .log = {.segment_bytes = 64 << 10, .retain_bytes = 0}});
    server.start();
    auto& watch = *server.storage.watch;
    const std::jthread looking([&](const std::stop_token& stop) {
        while (!stop.stop_requested() && watch.check()) std::this_thread::yield();
    });
    for (Counter round = 1; round <= 60; ++round) {
        const auto last = Zxid::of(1, round * 40);
        server.append(Zxid{last.value - 39}, 40);
        server.await_durable(last);
        server.storage.log->discard_through(last);
        server.storage.checkpoint->put(image_of(last, round, "data"));
        server.storage.checkpoint->request_flush();
        server.save([round](StoredHardState& state) {
            state.accepted_epoch = round;
            state.members = std::to_string(round / 4);
        });
        REQUIRE(watch.finding() == "");
    }
    server.stop();
    CHECK(watch.check());
    CHECK_FALSE(fs::exists(top.path() / "zabd/log/0000000000000002.log"));
}
