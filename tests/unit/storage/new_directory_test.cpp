#include "storage/new_directory.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/disk_calls.hpp"
#include "tests/unit/storage/forked.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"
#include "wire/ensemble_key.hpp"

namespace zabd::storage {

TEST_CASE("killed at any call of the disk, a restore leaves what was there or the whole new history",
          "[storage][restore][sweep]") {
    const bool replaces = GENERATE(false, true);
    const TemporaryDirectory top;
    const auto root = top.path() / "data";
    const StorageOptions options{.data_root = root, .log_root = {}};
    const auto restore = [&] {
        const auto zxid = Zxid::of(2000, 1);
        const auto target = replaces ? NewDirectory::replace(Layout(root)) : NewDirectory::begin(Layout(root));
        return target && (*target)->put(image_of(zxid, 1, "new")) && (*target)->finish(zxid, {2000, 2000, false, 77});
    };
    int unfinished = 0;
    for (int call = 1, code = DiskCalls::kKilled; code == DiskCalls::kKilled; ++call) {
        CAPTURE(replaces, call);
        std::filesystem::remove_all(root);
        if (replaces) make_server(options, 9, 5);
        const auto ending = run_forked([&] {
            DiskCalls::instance().die_before(call);
            ::_exit(restore() ? 0 : 1);
        });
        code = ending.exit_code;
        REQUIRE((code == 0 || code == DiskCalls::kKilled));

        const auto is_old = [](const StoredServer& server) {
            return server.nodes.size() == 5 && server.records.size() == 4 && server.found.hard_state.current_epoch == 1;
        };
        if (replaces ? is_old(StoredServer(options)) : !std::filesystem::exists(root / "zabd")) {
            ++unfinished;
            REQUIRE(code != 0);
            REQUIRE(restore());
        }
        const StoredServer server(options);
        REQUIRE(server.nodes == std::map<NodeId, std::string>{{NodeId::kRoot, "new"}});
        REQUIRE(server.found.hard_state.current_epoch == 2000);
        REQUIRE(wire::ensemble_number(server.found.hard_state.secret) == 77);
        const auto is_kept = [&](const char* name) {
            return std::filesystem::exists(root / "zabd/quarantine-1" / name) ||
                   std::filesystem::exists(root / "zabd/quarantine-2" / name);
        };
        REQUIRE(is_kept("log") == replaces);
        REQUIRE(is_kept("checkpoint") == replaces);
    }
    CHECK(unfinished > 10);
}

}  // namespace zabd::storage
