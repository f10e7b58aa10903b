#include "core/feeds/feeds.hpp"

#include "tests/unit/core/ensemble.hpp"
#include "tests/unit/core/feeds/scene.hpp"

namespace zabd::core::test::feeds {
namespace {

Options reading_from_disk() {
    auto options = default_options();
    options.zab.window_bytes_max = 0;
    return options;
}

TEST_CASE("a feed has the changes at and below its root, live and from the log alike", "[core][feeds]") {
    Server server(GENERATE(default_options(), reading_from_disk()));
    Scene scene(server);
    const auto begin = scene.now();
    scene.follow(scene.stranger, begin);
    CHECK(scene.hear(scene.stranger).last.status == BatchStatus::kComplete);

    scene.create("/app", "0");
    scene.create("/application", "other");
    scene.create("/app/a", "1");
    scene.create("/app/a/b", "2");
    scene.set("/app/a/b", "3");
    CHECK(server.create(scene.owner, "/app/a") == ErrorCode::kNodeExists);
    scene.remove("/app/a/b");
    scene.create("/app/e", "4", kOpen, wire::CreateMode::kEphemeral);
    server.ask(scene.owner, 1, OpCode::kCloseSession);
    const Lines all{"+=0", "+/a=1", "+/a/b=2", "/a/b=3", "-/a/b", "+/e=4", "-/e"};
    const auto live = scene.hear(scene.stranger);
    CHECK(live.lines == all);
    CHECK(live.last.position.zxid == scene.now().zxid);
    CHECK(scene.hear_after(begin).lines == all);
}

TEST_CASE("a multi is one batch, and one that fails is none", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.create("/app");
    scene.follow(scene.stranger, scene.now());
    scene.hear(scene.stranger);
    for (int twice = 0; twice < 2; ++twice) {
        auto frame = wire::encoded(wire::RequestHeader{1, OpCode::kMulti});
        frame +=
            wire::encoded(wire::MultiHeader{.op = OpCode::kSetData}) + wire::encoded(wire::SetDataRequest{"/app", "1"});
        frame += wire::encoded(wire::MultiHeader{.op = OpCode::kCreate}) +
                 wire::encoded(Server::create_request("/app/a", {}, "2"));
        server.send(scene.owner.connection, frame + wire::encoded(wire::kMultiEnd));
    }
    const auto heard = scene.hear(scene.stranger);
    CHECK(heard.lines == Lines{"=1", "+/a=2"});
    CHECK(heard.batches == 1);
}

TEST_CASE("the scope limits the depth and the values", "[core][feeds]") {
    using enum wire::Depth;
    const auto [scope, lines] = GENERATE(table<wire::Scope, Lines>({
        {{kNode}, {"+=0"}},
        {{kChildren}, {"+=0", "+/a=1"}},
        {{kAll, false}, {"+=null", "+/a=null", "+/a/b=null"}},
    }));
    Server server;
    Scene scene(server);
    scene.follow(scene.stranger, scene.now(), scope);
    scene.create("/app", "0");
    scene.create("/app/a", "1");
    scene.create("/app/a/b", "2");
    CHECK(scene.hear(scene.stranger).lines == lines);
}

TEST_CASE("the position of a quiet feed advances with the log, and only then", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.follow(scene.stranger, scene.now());
    scene.hear(scene.stranger);
    scene.create("/other");
    CHECK(scene.hear(scene.stranger).batches == 0);
    server.advance(Feeds::kProgressInterval);
    const auto heard = scene.hear(scene.stranger);
    CHECK(heard.lines.empty());
    CHECK(heard.last.position.zxid == scene.now().zxid);
    server.advance(2 * Feeds::kProgressInterval);
    CHECK(scene.hear(scene.stranger).batches == 0);
}

TEST_CASE("Z-91: the oldest position that the log keeps gets the delete after it, and the one before is too old",
          "[core][feeds]") {
    Server server(GENERATE(default_options(), reading_from_disk()));
    Scene scene(server);
    scene.create("/app");
    const auto before = scene.now();
    scene.create("/app/a");
    const auto oldest = scene.now();
    scene.remove("/app/a");
    server.begin_log_at(oldest.zxid);
    CHECK(scene.hear_after(oldest).lines == Lines{"-/a"});
    const auto refused = scene.hear_after(before);
    CHECK(refused.last.status == BatchStatus::kTooOld);
    CHECK(refused.lines.empty());
}

TEST_CASE("a position that this history does not have is refused", "[core][feeds]") {
    Server server;
    Scene scene(server);
    auto position = scene.hear_after(scene.now()).last.position;
    CHECK(scene.hear_after(position).last.status == BatchStatus::kComplete);
    SECTION("of another history") { position.history = HistoryId{std::to_underlying(position.history) + 1}; }
    SECTION("ahead of the log") { position.zxid.value += 100; }
    const auto watches = scene.watches();
    CHECK(scene.hear_after(position).last.status == BatchStatus::kOtherHistory);
    CHECK(scene.watches() == watches);
}

TEST_CASE("a slow reader falls behind, is paused by its window, and misses nothing", "[core][feeds]") {
    auto options = reading_from_disk();
    options.send_buffer_bytes = 4 << 10;
    options.feed_window_bytes = 64 << 10;
    Server server(options);
    Scene scene(server);
    scene.create("/app");
    scene.follow(scene.stranger, scene.now());
    server.set_reads(scene.stranger, false);
    Lines written;
    for (int i = 0; i < 1000; ++i) {
        const auto value = std::to_string(i).append(1000, ' ');
        scene.set("/app", value);
        written.push_back("=" + value);
    }
    auto heard = scene.hear(scene.stranger);
    CHECK(heard.lines.size() == 1);
    CHECK(server.data_of(scene.stranger, "/app") == written.back().substr(1));
    server.set_reads(scene.stranger, true);
    auto lines = heard.lines;
    int pauses = 0;
    for (;; ++pauses) {
        heard = scene.hear(scene.stranger);
        lines.insert(lines.end(), heard.lines.begin(), heard.lines.end());
        if (heard.last.status != BatchStatus::kPaused) break;
        scene.follow(scene.stranger, heard.last.position);
    }
    CHECK(pauses >= 3);
    CHECK(lines == written);
}

TEST_CASE("a reader that the log's end overtakes is told so", "[core][feeds]") {
    auto options = reading_from_disk();
    options.send_buffer_bytes = 1000;
    Server server(options);
    Scene scene(server);
    scene.create("/app");
    scene.follow(scene.stranger, scene.now());
    scene.hear(scene.stranger);
    server.set_reads(scene.stranger, false);
    const std::string fills_the_buffer(1000, 'x');
    scene.set("/app", fills_the_buffer);
    for (const auto* value : {"2", "3", "4"}) scene.set("/app", value);
    server.begin_log_at(scene.now().zxid);
    scene.set("/app", "5");
    server.set_reads(scene.stranger, true);
    const auto heard = scene.hear(scene.stranger);
    CHECK(heard.lines == Lines{"=" + fills_the_buffer});
    CHECK(heard.last.status == BatchStatus::kTooOld);
}

// --- ACLs ------------------------------------------------------------------------------------------------------------

TEST_CASE("of a closed node a stranger hears only the name, and nothing below it", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.create("/app");
    const auto begin = scene.now();
    scene.follow(scene.stranger, begin);
    scene.create("/app/closed", "secret", kClosed);
    scene.set("/app/closed", "secret 2");
    scene.create("/app/closed/open", "1");
    CHECK(scene.hear(scene.stranger).lines == Lines{"+/closed hidden"});
    CHECK(scene.hear_after(begin).lines == Lines{"+/closed hidden"});

    scene.remove("/app/closed/open");
    scene.remove("/app/closed");
    CHECK(scene.hear(scene.stranger).lines == Lines{"-/closed"});
    CHECK(scene.hear_after(begin).lines == Lines{"+/closed hidden", "?/closed", "?/closed", "?/closed", "-/closed"});
    CHECK(scene.hear_after(begin, true).lines ==
          Lines{"+/closed=secret", "/closed=secret 2", "+/closed/open=1", "-/closed/open", "-/closed"});
}

TEST_CASE("Z-92: no value crosses a change of its ACL, in either direction", "[core][feeds]") {
    const bool opens = GENERATE(true, false);
    const bool deleted = GENERATE(true, false);
    Server server;
    Scene scene(server);
    scene.create("/app");
    scene.create("/app/a", "0", opens ? kClosed : kOpen);
    const auto begin = scene.now();
    scene.set("/app/a", "before");
    scene.set_acl("/app/a", opens ? kOpen : kClosed);
    if (deleted) scene.remove("/app/a");
    CHECK(scene.hear_after(begin).lines == (deleted ? Lines{"?/a", "?/a", "-/a"} : Lines{"?/a", "?/a"}));
}

TEST_CASE("a multi that replaces an open node by a closed one hides no change silently", "[core][feeds]") {
    Server server;
    Scene scene(server);
    for (const auto* path : {"/app", "/app/a", "/app/a/b"}) scene.create(path);
    const auto before = scene.now();
    auto frame = wire::encoded(wire::RequestHeader{1, OpCode::kMulti});
    for (const auto* path : {"/app/a/b", "/app/a"})
        frame +=
            wire::encoded(wire::MultiHeader{.op = OpCode::kDelete}) + wire::encoded(wire::VersionedRequest{path, -1});
    frame += wire::encoded(wire::MultiHeader{.op = OpCode::kCreate}) +
             wire::encoded(wire::CreateRequest{"/app/a", "", kClosed, {}});
    server.send(scene.owner.connection, frame + wire::encoded(wire::kMultiEnd));
    CHECK(scene.hear_after(before).lines == Lines{"?/a", "-/a", "+/a hidden"});
}

TEST_CASE("after a restart, the log shows which ACLs were set, but not those of deleted nodes", "[core][feeds]") {
    const Server::Hooks with_checkpoint{.elsewhere = {}, .stepped = [] {}};
    Server before(default_options(), Server().now(), with_checkpoint);
    Scene old(before);
    for (const auto* path : {"/app", "/app/opened", "/app/gone"}) old.create(path, "", kClosed);
    old.set_acl("/app", kOpen);
    const auto begin = old.now();
    old.set("/app", "public");
    old.set("/app/opened", "secret");
    old.set("/app/gone", "secret");
    old.set_acl("/app/opened", kOpen);
    old.remove("/app/gone");
    before.step(FlushImages{});

    Server server(before, before.now(), with_checkpoint);
    Scene scene(server);
    CHECK(scene.hear_after(begin).lines == Lines{"=public", "?/opened", "?/gone", "?/opened", "-/gone"});
}

TEST_CASE("a feed of an unreadable root ends with NoAuth", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.create("/app");
    scene.follow(scene.stranger, scene.now());
    scene.set_acl("/app", kClosed);
    CHECK(scene.hear(scene.stranger).last.status == BatchStatus::kNoAuth);
    CHECK(scene.hear_after(scene.now()).last.status == BatchStatus::kNoAuth);
    CHECK(scene.watches() == 0);
}

TEST_CASE("the end of a session that does not list its ephemerals concerns only their followers", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.create("/app");
    for (int i = 0; i < 1500; ++i) scene.create("/app/", "", kOpen, wire::CreateMode::kEphemeralSequential);
    const auto other = server.connect();
    scene.follow(other, scene.now(), {}, "/other");
    scene.follow(scene.stranger, scene.now());
    server.ask(scene.owner, 1, OpCode::kCloseSession);
    CHECK(scene.hear(scene.stranger).lines == Lines{"?"});
    CHECK(scene.hear(other).lines.empty());
}

// --- ends and limits -------------------------------------------------------------------------------------------------

TEST_CASE("a feed is a watch until it ends", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.follow(scene.stranger, scene.now());
    scene.hear(scene.stranger);
    server.ask(scene.stranger, 1, OpCode::kRemoveWatches, wire::WatchesRequest{"/app", wire::WatcherType::kAny});
    CHECK(server.next(scene.stranger).header.error == ErrorCode::kNoWatcher);
    CHECK(scene.watches() == 1);
    SECTION("by a request") { scene.ask(scene.stranger, "/app", {Action::kClose, 7}); }
    SECTION("with its connection") { server.disconnect(scene.stranger.connection); }
    SECTION("in a hot restart") {
        server.step(HotRestarting{true});
        CHECK(scene.hear(scene.stranger).last.status == BatchStatus::kInterrupted);
        CHECK(server.core().inspect().image_of(scene.stranger.connection).value().watches.empty());
    }
    CHECK(scene.watches() == 0);
    scene.create("/app");
    CHECK(scene.hear(scene.stranger).batches == 0);
}

TEST_CASE("a tenant's limits on watches and bytes hold for feeds", "[core][feeds]") {
    auto options = default_options();
    options.limit_rules.emplace("rule", znode::parse_limit_rule("watches=1 bytes=100000 for subtree /app").value());
    Server server(options);
    Scene scene(server);
    scene.create("/app");
    const auto begin = scene.now();
    for (int i = 0; i < 4; ++i) {
        server.advance(Millis(1000));
        scene.set("/app", std::string(60'000, 'x'));
    }
    scene.follow(scene.owner, scene.now());
    CHECK(scene.ask(scene.stranger, "/app/a", {Action::kFollow, 1, {}, begin}).header.error == ErrorCode::kSystemError);
    scene.hear(scene.owner);
    scene.follow(scene.owner, begin);
    CHECK(scene.hear(scene.owner).last.status == BatchStatus::kPaused);
    server.ask(scene.owner, 1, OpCode::kExists, wire::ReadRequest{"/app", false});
    CHECK(server.pending(scene.owner) == 0);
    server.advance(Millis(3000));
    CHECK(server.pending(scene.owner) == 1);
}

TEST_CASE("a lookup waits for a change or its end, and is no connection meanwhile", "[core][feeds]") {
    Server server;
    Scene scene(server);
    server.look_up(SubtreeQuery{"/app", {Action::kFollow, 0, {}, scene.now()}, true});
    scene.create("/other");
    server.advance(2 * Feeds::kProgressInterval);
    REQUIRE(server.lookups().empty());
    CHECK(server.core().inspect().status().connections == 2);
    CHECK(server.core().inspect().connections().size() == 2);

    const bool changes = GENERATE(true, false);
    const EndLookupWait end{ConnectionId{3}};
    changes ? scene.create("/app", "1") : server.step(end);
    server.step(end);
    REQUIRE(server.lookups().size() == 1);
    const auto& answer = std::get<SubtreeAnswer>(server.lookups()[0]);
    Lines lines;
    add_changes(answer.entries, lines);
    CHECK(lines == (changes ? Lines{"+=1"} : Lines{}));
    CHECK(answer.head.position.zxid == scene.now().zxid);
}

TEST_CASE("a lookup's batch ends before the transaction that it has no room for", "[core][feeds]") {
    Server server;
    Scene scene(server);
    const auto begin = scene.now();
    scene.create("/app", "1");
    const auto small = scene.now();
    scene.set("/app", std::string(5000, 'v'));
    server.look_up(SubtreeQuery{.root = "/app", .request = {Action::kFollow, 0, {}, begin}, .bytes_max = 1000});
    const auto first = std::get<SubtreeAnswer>(server.lookups().at(0));
    CHECK(first.head.position.zxid == small.zxid);
    CHECK(first.entries.size() <= 1000);

    const wire::SubtreeRequest rest{Action::kFollow, 0, {}, small};
    server.look_up(SubtreeQuery{.root = "/app", .request = rest, .bytes_max = first.bytes_wanted});
    CHECK(std::get<SubtreeAnswer>(server.lookups().at(1)).head.position.zxid == scene.now().zxid);
}

TEST_CASE("a lookup with lists wakes for a new child, but not for a child's value", "[core][feeds]") {
    Server server;
    Scene scene(server);
    scene.create("/app");
    scene.create("/app/a");
    const wire::SubtreeRequest request{Action::kFollow, 0, {wire::Depth::kNode, false}, scene.now()};
    server.look_up(SubtreeQuery{.root = "/app", .request = request, .waits = true, .with_lists = true});
    scene.set("/app/a", "1");
    scene.create("/app/a/deep");
    REQUIRE(server.lookups().empty());
    scene.create("/app/b");
    Lines lines;
    add_changes(std::get<SubtreeAnswer>(server.lookups().at(0)).entries, lines);
    CHECK(lines == Lines{"+/b=null"});
}

TEST_CASE("a member without a leader ends its feeds, which go on at another", "[core][feeds]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto lost = ensemble.follower();
    Scene there(ensemble[lost]);
    Scene elsewhere(ensemble[ensemble.follower(lost)]);
    there.follow(there.stranger, there.now());
    elsewhere.create("/app", "1");
    ensemble.isolate(lost);
    elsewhere.set("/app", "2");
    const auto heard = there.hear(there.stranger);
    CHECK(heard.lines == Lines{"+=1"});
    CHECK(heard.last.status == BatchStatus::kInterrupted);
    CHECK(heard.last.position.history != HistoryId::kNone);
    CHECK(elsewhere.hear_after(heard.last.position).lines == Lines{"=2"});
}

}  // namespace
}  // namespace zabd::core::test::feeds
