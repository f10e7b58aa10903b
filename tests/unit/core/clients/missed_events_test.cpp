// What clients with persistent watches get when they come back.
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

#include <string>
#include <tuple>
#include <vector>

namespace zabd::core::test {
namespace {

using wire::AddWatchMode;
using wire::CreateMode;
using wire::ErrorCode;
using wire::EventType;
using wire::OpCode;

constexpr auto kCreated = EventType::kNodeCreated;
constexpr auto kDeleted = EventType::kNodeDeleted;
constexpr auto kChanged = EventType::kNodeDataChanged;
constexpr auto kChildren = EventType::kNodeChildrenChanged;

using Told = std::vector<std::pair<EventType, std::string>>;

/// The events up to the next reply, and those behind it.
struct Heard {
    Told before;
    std::vector<Zxid> zxids;
    ErrorCode error = ErrorCode::kOk;
};

Heard hear(Server& server, const Server::Session& session) {
    Heard heard;
    for (;;) {
        const auto received = server.next(session);
        heard.error = received.header.error;
        if (!received.is_event()) return heard;
        const auto event = received.as<wire::WatcherEvent>();
        heard.before.emplace_back(event.type, event.path);
        heard.zxids.push_back(received.header.zxid);
    }
}

/// A client that watches, and another one that changes what it watches.
struct Pair {
    explicit Pair(const Options& options = default_options())
        : server(options), watcher(server.connect()), other(server.connect()) {}

    void set(std::string_view path) {
        server.ask(other, 1, OpCode::kSetData, wire::SetDataRequest{path, "new", -1});
        REQUIRE(server.next_reply(other).header.error == ErrorCode::kOk);
    }
    void remove(std::string_view path) {
        server.ask(other, 1, OpCode::kDelete, wire::VersionedRequest{path, -1});
        REQUIRE(server.next_reply(other).header.error == ErrorCode::kOk);
    }
    void create(std::string_view path) { REQUIRE(server.create(other, path) == ErrorCode::kOk); }

    void leave() {
        seen = server.core().inspect().status().zxid_applied;
        server.disconnect(watcher.connection);
    }
    Heard come_back(wire::SetWatches2Request watches) {
        watches.relative_zxid = seen;
        watcher = server.reattach(watcher, seen);
        server.ask(watcher, -8, OpCode::kSetWatches2, watches);
        return hear(server, watcher);
    }

    Server server;
    Server::Session watcher;
    Server::Session other;
    Zxid seen;
};

wire::SetWatches2Request persistent(std::vector<wire::Text> paths, std::vector<wire::Text> recursive = {}) {
    return {.relative_zxid = {},
            .data = {},
            .exist = {},
            .child = {},
            .persistent = std::move(paths),
            .persistent_recursive = std::move(recursive)};
}

TEST_CASE("persistent watches get what was missed, once and in order, and then what is new", "[core][watches]") {
    Pair pair;
    pair.create("/a");
    pair.create("/a/b");
    pair.leave();
    const auto first = pair.server.core().inspect().status().zxid_applied;
    pair.set("/a/b");
    pair.remove("/a/b");
    pair.create("/a/b");
    pair.set("/a");
    pair.create("/c");

    SECTION("a watch of one node") {
        const auto heard = pair.come_back(persistent({"/a"}));
        CHECK(heard.before == Told{{kChildren, "/a"}, {kChildren, "/a"}, {kChanged, "/a"}});
        CHECK(heard.zxids == std::vector{Zxid{first.value + 2}, Zxid{first.value + 3}, Zxid{first.value + 4}});
    }
    SECTION("a recursive one") {
        const auto heard = pair.come_back(persistent({}, {"/a"}));
        CHECK(heard.before == Told{{kChanged, "/a/b"}, {kDeleted, "/a/b"}, {kCreated, "/a/b"}, {kChanged, "/a"}});
    }
    SECTION("both: each event comes once") {
        const auto heard = pair.come_back(persistent({"/a", "/a/b"}, {"/"}));
        CHECK(heard.before == Told{{kChanged, "/a/b"},
                                   {kDeleted, "/a/b"},
                                   {kChildren, "/a"},
                                   {kCreated, "/a/b"},
                                   {kChildren, "/a"},
                                   {kChanged, "/a"},
                                   {kCreated, "/c"}});
    }
    pair.set("/a");
    pair.server.ask(pair.watcher, 2, OpCode::kExists, wire::ReadRequest{"/a", false});
    CHECK(hear(pair.server, pair.watcher).before == Told{{kChanged, "/a"}});
}

TEST_CASE("a request behind setWatches is answered after the missed events", "[core][watches]") {
    Pair pair;
    pair.leave();
    pair.create("/a");
    pair.watcher = pair.server.reattach(pair.watcher, pair.seen);
    auto watches = persistent({}, {"/"});
    watches.relative_zxid = pair.seen;
    pair.server.ask(pair.watcher, -8, OpCode::kSetWatches2, watches);
    pair.server.ask(pair.watcher, 1, OpCode::kExists, wire::ReadRequest{"/a", false});
    CHECK(hear(pair.server, pair.watcher).before == Told{{kCreated, "/a"}});
    CHECK(hear(pair.server, pair.watcher).before.empty());
}

TEST_CASE("a one-shot watch that a missed event has fired is neither fired again nor set", "[core][watches]") {
    Pair pair;
    pair.create("/a");
    pair.leave();
    pair.set("/a");
    pair.create("/b");
    pair.remove("/b");
    auto watches = persistent({"/a", "/b"});
    watches.data = {"/a"};
    watches.exist = {"/b"};
    watches.child = {"/a"};
    CHECK(pair.come_back(watches).before == Told{{kChanged, "/a"}, {kCreated, "/b"}, {kDeleted, "/b"}});
    using wire::WatcherType;
    for (const auto& [path, type, there] :
         std::vector<std::tuple<std::string_view, WatcherType, bool>>{{"/a", WatcherType::kData, false},
                                                                      {"/b", WatcherType::kData, false},
                                                                      {"/a", WatcherType::kChildren, true}}) {
        pair.server.ask(pair.watcher, 3, OpCode::kCheckWatches, wire::WatchesRequest{path, type});
        CHECK((pair.server.next(pair.watcher).header.error == ErrorCode::kOk) == there);
    }
}

TEST_CASE("who may not read a node hears nothing of what was missed there", "[core][watches]") {
    Pair pair;
    pair.leave();
    const wire::AclList own{{wire::kAllPermissions, {"ip", "10.0.0.1"}}};
    pair.server.ask(pair.other, 1, OpCode::kCreate, wire::CreateRequest{"/hidden", "", own, CreateMode{}});
    REQUIRE(pair.server.next_reply(pair.other).header.error == ErrorCode::kOk);
    pair.remove("/hidden");
    pair.create("/open");  // the list of the removed node is gone now
    CHECK(pair.come_back(persistent({}, {"/"})).before == Told{{kCreated, "/open"}});
}

TEST_CASE("when the events are not known any more, each persistent watch says: look again", "[core][watches]") {
    auto options = default_options();
    options.event_history_bytes_max = 1000;
    Pair pair(options);
    for (const auto* path : {"/same", "/changed", "/gone", "/parent"}) pair.create(path);
    pair.leave();
    pair.remove("/gone");
    pair.create("/parent/child");
    for (int i = 0; i < 100; ++i) pair.set("/changed");
    const auto heard = pair.come_back(
        persistent({"/same", "/same/never", "/changed", "/gone", "/parent"}, {"/same", "/parent/child", "/"}));
    CHECK(heard.before == Told{{kChanged, "/changed"},
                               {kDeleted, "/gone"},
                               {kChildren, "/parent"},
                               {kChanged, "/parent/child"},
                               {kChanged, "/"}});
    CHECK(heard.zxids == std::vector(5, kZxidUnknown));

    pair.leave();
    pair.set("/same");
    CHECK(pair.come_back(persistent({"/same"})).before == Told{{kChanged, "/same"}});
}

TEST_CASE("without event replay, what was missed is missed", "[core][watches]") {
    auto options = default_options();
    options.event_history_bytes_max = 0;
    Pair pair(options);
    pair.leave();
    pair.create("/a");
    CHECK(pair.come_back(persistent({"/a"}, {"/"})).before.empty());
}

TEST_CASE("a restart knows the events of the transactions that it finds in the log", "[core][watches]") {
    Pair pair;
    pair.create("/a");
    const auto seen = pair.server.core().inspect().status().zxid_applied;
    pair.set("/a");
    auto after = Server::recovered_from(pair.server);
    const auto watcher = after.reattach(pair.watcher, seen);
    auto watches = persistent({"/a"});
    watches.relative_zxid = seen;
    after.ask(watcher, -8, OpCode::kSetWatches2, watches);
    CHECK(hear(after, watcher).before == Told{{kChanged, "/a"}});
}

}  // namespace
}  // namespace zabd::core::test
