#include "core/clients/lock_queues.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

#include <fmt/format.h>

#include <map>
#include <random>

namespace zabd::core::test::lock_queues {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using State = wire::Place::State;

std::string prefix(std::size_t id) { return fmt::format("_c_{:08x}-0000-4000-8000-000000000000-", id); }

/// One client that owns the nodes below /q, and one that waits for them.
struct Scene {
    explicit Scene(Options options = default_options()) : server(std::move(options)) {
        REQUIRE(server.create(owner, "/q") == ErrorCode::kOk);
    }

    std::string add(const std::string& name, wire::CreateMode mode = wire::CreateMode::kEphemeralSequential) {
        server.ask(owner, 1, OpCode::kCreate, Server::create_request("/q/" + name, mode));
        return std::string(server.next(owner).as<wire::PathReply>().path->substr(3));
    }
    /// In one transaction.
    void change(const std::vector<std::string>& removed, const std::string& created = {}) {
        auto frame = wire::encoded(wire::RequestHeader{1, OpCode::kMulti});
        for (const auto& name : removed)
            frame += wire::encoded(wire::MultiHeader{.op = OpCode::kDelete}) +
                     wire::encoded(wire::VersionedRequest{"/q/" + name, -1});
        if (!created.empty())
            frame += wire::encoded(wire::MultiHeader{.op = OpCode::kCreate}) +
                     wire::encoded(Server::create_request("/q/" + created));
        server.send(owner.connection, frame + wire::encoded(wire::kMultiEnd));
        REQUIRE(server.next(owner).as<wire::MultiHeader>().op != OpCode::kError);
    }
    Received ask(const std::string& name, bool waits = true) {
        server.send(waiter.connection, wire::encoded(wire::RequestHeader{1, OpCode::kGetChildren2}) +
                                           wire::encoded(wire::ReadRequest{"/q", false}) +
                                           wire::encoded(wire::PlaceRequest{name, waits}).append(wire::kPlaceMark));
        return server.next(waiter);
    }
    bool waits(const std::string& name) { return ask(name).as<wire::PlaceReply>().waits; }
    bool is_listed(const std::string& name) { return wire::Decoder(ask(name).body).get_int() >= 0; }
    /// By the contender's name.
    std::map<std::string, wire::EventType> events() {
        server.core().check_invariants();
        std::map<std::string, wire::EventType> events;
        while (server.pending(waiter) != 0) {
            const auto received = server.next(waiter);
            const auto event = received.as<wire::WatcherEvent>();
            REQUIRE(events.emplace(event.path.substr(3), event.type).second);
        }
        return events;
    }
    [[nodiscard]] std::size_t watches() const { return server.core().inspect().watch_counts().watches; }

    Server server;
    Server::Session owner = server.connect();
    Server::Session waiter = server.connect();
};
using Events = std::map<std::string, wire::EventType>;

TEST_CASE("a waiter hears nothing until all that block it have gone", "[core][lock-queues]") {
    Scene scene;
    const auto holder = scene.add("lock-"), second = scene.add("lock-"), third = scene.add("lock-");
    CHECK(scene.ask(holder).as<wire::PlaceReply>().place.state == State::kGranted);
    CHECK(scene.ask(third).as<wire::PlaceReply>().place == wire::Place{State::kBlocked, holder, second});
    CHECK(scene.watches() == 1);
    scene.change({second});
    CHECK(scene.events().empty());
    scene.change({holder});
    CHECK(scene.events() == Events{{third, wire::kLockGranted}});
    CHECK(scene.watches() == 0);
}

TEST_CASE("a wait is judged at the end of a transaction", "[core][lock-queues]") {
    Scene scene;
    const auto holder = scene.add("__WRIT__"), own = scene.add(prefix(1) + "lock-");
    const auto twin = scene.add("twin" + prefix(1) + "__lock__-0000000000", wire::CreateMode::kEphemeral);
    REQUIRE(scene.waits(own));
    SECTION("the holder turns its write lock into a read lock") {
        scene.change({holder}, "__READ__0000000000");
        CHECK(scene.events().empty());
        scene.change({"__READ__0000000000"});
        CHECK(scene.events() == Events{{own, wire::kLockGranted}});
    }
    SECTION("the waiter is deleted too, or its twin") {
        const bool of_twin = GENERATE(false, true);
        scene.change({holder, of_twin ? twin : own});
        CHECK(scene.events() == Events{{own, wire::kPlaceChanged}});
    }
    SECTION("Curator and kazoo have both arrived") {
        scene.add("lock-");
        scene.add(std::string(32, 'a') + "__lock__");
        scene.change({holder});
        CHECK(scene.events() == Events{{own, wire::kPlaceChanged}});
        CHECK(scene.ask(own).as<wire::PlaceReply>().place.state == State::kMixed);
    }
}

TEST_CASE("a session that ends in slices grants only what outlives it", "[core][lock-queues]") {
    auto options = default_options();
    options.work_per_step = 1000;
    Scene scene(options);
    Events expected;
    for (int i = 0; i < 100; ++i)
        if (const auto name = scene.add("lock-"); scene.waits(name)) expected[name] = wire::kPlaceChanged;
    const auto survivor = scene.add("lock-", wire::CreateMode::kPersistentSequential);
    REQUIRE(scene.waits(survivor));
    expected[survivor] = wire::kLockGranted;
    scene.server.ask(scene.owner, 9, OpCode::kCloseSession);
    CHECK(scene.events() == expected);
}

TEST_CASE("a wait needs the permission to list, also after a change of the ACL", "[core][lock-queues]") {
    Scene scene;
    scene.add("lock-");
    const auto own = scene.add("lock-");
    REQUIRE(scene.waits(own));
    scene.server.ask(scene.owner, 1, OpCode::kSetAcl,
                     wire::SetAclRequest{"/q", wire::AclList{{wire::kDelete, {"world", "anyone"}}}, -1});
    CHECK(scene.events() == Events{{own, wire::kPlaceChanged}});
    CHECK(scene.ask(own).header.error == ErrorCode::kNoAuth);
    CHECK(scene.watches() == 0);
}

TEST_CASE("a wait needs the permission to read the blocker, and a place does not", "[core][lock-queues]") {
    Scene scene;
    const auto holder = "/q/" + scene.add("lock-"), own = scene.add("lock-");
    scene.server.ask(scene.owner, 1, OpCode::kSetAcl,
                     wire::SetAclRequest{holder, wire::AclList{{wire::kWrite, {"world", "anyone"}}}, -1});
    CHECK(scene.ask(own).header.error == ErrorCode::kNoAuth);
    CHECK(scene.ask(own, false).as<wire::PlaceReply>().place.state == State::kBlocked);
}

TEST_CASE("a wait counts as a watch, and ends with its connection", "[core][lock-queues]") {
    auto options = default_options();
    options.watches_max = 1;
    Scene scene(options);
    scene.add("lock-");
    const auto second = scene.add("lock-"), third = scene.add("lock-");
    CHECK(scene.waits(second));
    CHECK(scene.ask(third).header.error == ErrorCode::kSystemError);
    CHECK(scene.server.hits(Limit::kConnectionWatches) == 1);
    scene.server.disconnect(scene.waiter.connection);
    CHECK(scene.watches() == 0);
}

TEST_CASE("a server that cannot keep a queue ends its waits, and lists it", "[core][lock-queues]") {
    Scene scene;
    scene.add("lock-");
    const auto own = scene.add("lock-");
    REQUIRE(scene.waits(own));
    SECTION("during a hot restart") { scene.server.step(HotRestarting{true}); }
    SECTION("if its numbers have wrapped") { scene.add("lock--2147483648", wire::CreateMode::kEphemeral); }
    CHECK(scene.events() == Events{{own, wire::kPlaceChanged}});
    CHECK(scene.is_listed(own));
}

TEST_CASE("a queue that would take the memory of the watches is listed", "[core][lock-queues]") {
    auto options = default_options();
    options.state_bytes_max = 200'000;
    Scene scene(options);
    scene.add("lock-");
    const auto own = scene.add("lock-");
    REQUIRE(scene.waits(own));
    while (scene.server.pending(scene.waiter) == 0) scene.add("lock-");
    CHECK(scene.events() == Events{{own, wire::kPlaceChanged}});
    CHECK(scene.is_listed(own));
}

TEST_CASE("the server's answers and events agree with a client that lists the queue", "[core][lock-queues]") {
    const auto seed = GENERATE(range(1U, 21U));
    CAPTURE(seed);
    std::minstd_rand random(seed);
    Scene scene;
    std::vector<std::string> children;
    std::set<std::string> waiting;
    const auto add_any = [&](std::size_t id) {
        const auto hex = fmt::format("{:032x}", id);
        const std::vector<std::string> usual{prefix(id) + "lock-", prefix(id) + "__READ__", prefix(id) + "of3-lease-"};
        const std::vector<std::string> rare{hex + "__lock__", hex + "__rlock__", "_c_" + hex + "-lock-",
                                            "lease-",         "of2-of2-lease-",  "other-"};
        const auto& names = random() % 20 < seed % 5 ? rare : usual;
        const auto kind = random() % names.size();
        children.push_back(scene.add(names[kind]));
        if (&names == &usual && kind < 2)
            children.push_back(scene.add("twin" + prefix(id) + "__lock__-0000000000", wire::CreateMode::kEphemeral));
    };
    for (std::size_t step = 0; step < 150; ++step) {
        const wire::ContenderQueue before(children);
        if (children.size() < 4 || random() % 5 < 2) {
            add_any(step);
        } else {
            const auto gone =
                children.begin() + static_cast<std::ptrdiff_t>(random() % (random() % 2 ? 3 : children.size()));
            scene.change({*gone});
            children.erase(gone);
        }
        const wire::ContenderQueue listed(children);
        const auto events = scene.events();
        for (const auto& [name, type] : events) {
            REQUIRE(waiting.erase(name) == 1);
            const auto place = listed.place_of(name);
            const bool keeps_twin = place.twin == before.place_of(name).twin;
            REQUIRE((type == wire::kLockGranted) ==
                    (place.state == State::kGranted && keeps_twin && !place.better_twin));
        }
        for (const auto& name : waiting) {
            const auto place = listed.place_of(name);
            REQUIRE((place.state == State::kBlocked || !place.blocker.empty()));
        }
        for (const auto& name : children) {
            const auto reply = scene.ask(name, random() % 4 == 0).as<wire::PlaceReply>();
            REQUIRE(reply.place == listed.place_of(name));
            if (reply.waits) waiting.insert(name);
        }
    }
}

}  // namespace
}  // namespace zabd::core::test::lock_queues
