#include "core/feeds/snapshots.hpp"

#include "tests/unit/core/feeds/scene.hpp"

#include <random>

namespace zabd::core::test::feeds {
namespace {

Options with_pages_of(std::size_t bytes) {
    auto options = default_options();
    options.snapshot_page_bytes = bytes;
    return options;
}

/// One snapshot of /app.
struct Reading {
    BatchStatus next_page() {
        const auto reply = scene.ask(session, "/app", {std::exchange(action, Action::kNextPage), id, scope});
        wire::Decoder in(reply.body);
        REQUIRE(in.get_int() == wire::kSubtreeTag);
        wire::decode(in, head);
        bytes += in.rest();
        REQUIRE(wire::for_each_entry<wire::SubtreeNode>(in.rest(), [&](const wire::SubtreeNode& node) {
            lines.push_back(
                std::string(node.path).append(node.readable ? "=" : " hidden").append(node.data.value_or("")));
        }));
        return head.status;
    }
    BatchStatus finish() {
        while (next_page() == BatchStatus::kMore) {
        }
        return head.status;
    }

    Scene& scene;
    Server::Session session = scene.stranger;
    wire::Scope scope{};
    std::int64_t id = 1;
    Action action = Action::kFirstPage;
    wire::BatchHead head{};
    Lines lines{};
    std::string bytes{};
};

TEST_CASE("a snapshot is depth first, within its scope and the caller's permissions", "[core][snapshots]") {
    using enum wire::Depth;
    const auto [scope, lines] = GENERATE(table<wire::Scope, Lines>({
        {{}, {"=0", "/b=1", "/b/c=3", "/a hidden"}},
        {{.sorted = true}, {"=0", "/a hidden", "/b=1", "/b/c=3"}},
        {{kChildren, false}, {"=", "/b=", "/a hidden"}},
        {{kNode}, {"=0"}},
    }));
    Server server(with_pages_of(GENERATE(1U, 1000U)));
    Scene scene(server);
    scene.create("/app", "0");
    scene.create("/app/b", "1");
    scene.create("/app/a", "2", kClosed);
    scene.create("/app/b/c", "3");
    scene.create("/app/a/d", "4");
    Reading reading{.scene = scene, .scope = scope};
    CHECK(reading.finish() == BatchStatus::kComplete);
    CHECK(reading.lines == lines);
    CHECK(reading.head.position.zxid == scene.now().zxid);
}

TEST_CASE("a missing root is an empty snapshot, and a closed one none", "[core][snapshots]") {
    Server server;
    Scene scene(server);
    Reading missing{scene};
    CHECK(missing.finish() == BatchStatus::kComplete);
    CHECK(missing.lines.empty());
    scene.create("/app", "", kClosed);
    CHECK(Reading{scene}.finish() == BatchStatus::kNoAuth);
}

/// Creates, sets and deletes nodes up to two levels below /app.
class Churn {
public:
    Churn(Scene& scene, unsigned seed) : scene_(scene), random_(seed) {}

    void write() {
        auto path = "/app/" + std::to_string(random_() % 150);
        if (random_() % 2 == 0) path += "/" + std::to_string(random_() % 3);
        const auto value = std::to_string(random_());
        auto& server = scene_.server;
        switch (random_() % 4) {
            case 0: server.ask(scene_.owner, 1, OpCode::kSetData, wire::SetDataRequest{path, value}); break;
            case 1: server.ask(scene_.owner, 1, OpCode::kDelete, wire::VersionedRequest{path, -1}); break;
            default: server.ask(scene_.owner, 1, OpCode::kCreate, Server::create_request(path, {}, value));
        }
        server.next(scene_.owner);
    }

private:
    Scene& scene_;
    std::mt19937 random_;
};

TEST_CASE("Z-93: snapshots that are read slowly under writes equal those that are read at once", "[core][snapshots]") {
    const auto seed = GENERATE(range(0U, 6U));
    CAPTURE(seed);
    Server server(with_pages_of(300));
    Scene scene(server);
    scene.create("/app");
    Churn churn(scene, seed);
    const wire::Scope scope{.acls = true, .sorted = seed % 2 == 0};
    std::vector<std::pair<Reading, std::string>> readings;
    for (std::int64_t id = 2; id < 5; ++id) {
        for (int i = 0; i < 400; ++i) churn.write();
        Reading at_once{.scene = scene, .scope = scope};
        at_once.finish();
        readings.emplace_back(Reading{.scene = scene, .scope = scope, .id = id}, at_once.bytes).first.next_page();
    }
    for (auto& [reading, expected] : readings) {
        while (reading.next_page() == BatchStatus::kMore)
            for (int i = 0; i < 10; ++i) churn.write();
        CHECK(reading.head.status == BatchStatus::kComplete);
        CHECK(reading.bytes == expected);
    }
}

TEST_CASE("a snapshot keeps the ephemerals of a session that ends meanwhile", "[core][snapshots]") {
    const auto count = GENERATE(std::size_t{10}, std::size_t{1500});
    Server server(with_pages_of(500));
    Scene scene(server);
    scene.create("/app");
    for (std::size_t i = 0; i < count; ++i) scene.create("/app/", "", kOpen, wire::CreateMode::kEphemeralSequential);
    Reading reading{scene};
    REQUIRE(reading.next_page() == BatchStatus::kMore);
    server.ask(scene.owner, 1, OpCode::kCloseSession);
    CHECK(reading.finish() == BatchStatus::kComplete);
    CHECK(reading.lines.size() == count + 1);
}

TEST_CASE("a snapshot shows no value that was closed at its position, or is closed now", "[core][snapshots]") {
    const bool opens = GENERATE(true, false);
    Server server(with_pages_of(1));
    Scene scene(server);
    scene.create("/app");
    scene.create("/app/a", "secret", opens ? kClosed : kOpen);
    Reading reading{scene};
    REQUIRE(reading.next_page() == BatchStatus::kMore);
    scene.set_acl("/app/a", opens ? kOpen : kClosed);
    CHECK(reading.finish() == (opens ? BatchStatus::kComplete : BatchStatus::kInterrupted));
    CHECK(reading.lines == (opens ? Lines{"=", "/a hidden"} : Lines{"="}));
}

TEST_CASE("a snapshot shows nothing below a node that is closed after its page", "[core][snapshots]") {
    const auto* closed = GENERATE("/app", "/app/a");
    Server server(with_pages_of(1));
    Scene scene(server);
    for (const auto* path : {"/app", "/app/a", "/app/a/secret"}) scene.create(path);
    Reading reading{scene};
    while (reading.lines.size() < 2) REQUIRE(reading.next_page() == BatchStatus::kMore);
    scene.set_acl(closed, kClosed);
    if (GENERATE(false, true)) scene.remove("/app/a/secret");
    CHECK(reading.finish() == BatchStatus::kInterrupted);
    CHECK(reading.lines == Lines{"=", "/a="});
}

TEST_CASE("a snapshot that cannot be kept is interrupted", "[core][snapshots]") {
    auto options = with_pages_of(1);
    options.event_bytes_max = 100'000;
    options.sessions.timeout_max = 2 * Snapshots::kIdleMax;
    Server server(options);
    Scene scene(server);
    scene.create("/app");
    for (const auto* path : {"/app/a", "/app/b"}) scene.create(path, std::string(60'000, 'x'));
    Reading reading{scene, server.connect(2 * Snapshots::kIdleMax.count())};
    REQUIRE(reading.next_page() == BatchStatus::kMore);
    SECTION("too much has changed") {
        for (const auto* path : {"/app/a", "/app/b"}) scene.set(path, "");
    }
    SECTION("nobody reads it") { server.advance(Snapshots::kIdleMax + Snapshots::kIdleMax / 8); }
    SECTION("another connection asks for it") { reading.session = scene.owner; }
    CHECK(reading.next_page() == BatchStatus::kInterrupted);
}

}  // namespace
}  // namespace zabd::core::test::feeds
