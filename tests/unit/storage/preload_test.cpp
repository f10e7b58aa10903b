#include "storage/preload.hpp"

#include "tests/catch.hpp"
#include "tests/unit/storage/checkpoint_model.hpp"
#include "tests/unit/storage/stored_server.hpp"
#include "tests/unit/storage/temporary_directory.hpp"

#include <thread>

using namespace zabd;
using namespace zabd::storage;
using Catch::Matchers::ContainsSubstring;

TEST_CASE("recovery continues a preload only if the data begin with it", "[storage][preload]") {
    const TemporaryDirectory directory;
    const StorageOptions options{.data_root = directory.path(),
                                 .log_root = directory.path(),
                                 .log = {.segment_bytes = 64 << 10},
                                 .checkpoint = {.transactions = 1, .bytes_max = 1 << 20}};
    make_server(options, 5, 2);
    auto old = std::make_unique<StoredServer>(options);
    auto& checkpoint = *old->storage.checkpoint;
    const auto await_hold = [&](CheckpointHold hold) {
        while (checkpoint.stats().hold != hold) std::this_thread::sleep_for(Millis(1));
    };
    old->start();
    checkpoint.put(image_of(Zxid::of(1, 3), 3, "before the hold"));
    checkpoint.hold();
    await_hold(CheckpointHold::kHeld);

    Model model;
    std::vector<Counter> records;
    const auto accept = [](auto&, auto&) { return Result<void>(); };
    const auto note = [&](const LogRecord& record) { records.push_back(record.zxid.counter()); };
    const auto preloaded =
        preload(Layout(options.data_root), {.state = model.visitor(), .on_state = accept, .on_record = note});
    REQUIRE(preloaded);
    CHECK(preloaded->checkpoint.node_count == 3);
    CHECK(std::exchange(records, {}) == std::vector<Counter>{4, 5});
    old->append(Zxid::of(1, 6), 2);
    checkpoint.put(image_of(Zxid::of(1, 4), 4, "during the hold"));

    const auto recover = [&] {
        old.reset();
        return open_storage(options, {.state = {}, .on_state = accept, .on_record = note, .preloaded = &*preloaded});
    };
    const auto check_refused = [&](const std::string& why) {
        const auto storage = recover();
        REQUIRE_FALSE(storage);
        CHECK_THAT(storage.error().where, ContainsSubstring(why));
        CHECK(records.empty());
        CHECK(StoredServer(options).error.where.empty());
    };
    SECTION("the hold lasts") {
        old->stop();
        CHECK(checkpoint.take_unwritten().zxid() == Zxid::of(1, 4));
        CHECK(recover());
        CHECK(records == std::vector<Counter>{6, 7});
    }
    SECTION("it is released") {
        checkpoint.release();
        check_refused("the checkpoint has changed");
    }
    SECTION("somebody waits for a batch") {
        checkpoint.request_flush();
        await_hold(CheckpointHold::kNone);
        check_refused("the checkpoint has changed");
    }
    SECTION("the images outgrow their memory") {
        checkpoint.put(image_of(Zxid::of(1, 5), 5, std::string(1 << 20, 'x')));
        await_hold(CheckpointHold::kNone);
        check_refused("the checkpoint has changed");
    }
    SECTION("a ZooKeeper server has joined") {
        old->save([](StoredHardState& state) { state.mixed_until = kZxidUnknown; });
        check_refused("hard-state: has changed");
    }
    SECTION("a snapshot at the same zxid is installed") {
        std::promise<Installed> installed;
        old->storage.installer->put(image_of(Zxid::of(1, 3), 1, "snapshot"), true);
        old->storage.installer->finish(Zxid::of(1, 3), [&](Installed done) { installed.set_value(std::move(done)); });
        installed.get_future().get();
        check_refused("the checkpoint has changed");
    }
}
