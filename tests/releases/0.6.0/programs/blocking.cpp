// The client of programs without Asio: each operation under the same name, waited for; and a recipe on its thread.
#include "program.hpp"

#include <zabd/client/blocking.hpp>
#include <zabd/recipes/lock.hpp>

#include <optional>

using namespace zabd::client;

namespace {

void nodes(BlockingClient& client) {
    check(client.create("/a").path == "/a", "create");
    const Created job = client.create("/a/job-", "x", {.mode = CreateMode::kEphemeralSequential});
    check(client.set("/a", "one").version == 1 && client.set("/a", "two", {.version = 1}).version == 2, "set");
    check(client.get("/a").data == "two" && client.get("/a", {.linearizable = true}).stat.version == 2, "get");
    check(client.exists("/a") && !client.exists("/none", {.timeout = 10s}), "exists");
    check(client.children("/a").names.size() == 1 && client.children("/a", {.timeout = 10s}).stat.num_children == 1,
          "children");
    check(client.count_descendants("/a") == 1 && client.count_descendants("/a", {.timeout = 10s}) == 1, "descendants");
    check(client.ephemerals() == std::vector{job.path} && client.ephemerals("/b", {}).empty(), "ephemerals");
    client.remove(job.path, {.version = 0});
    client.ensure_path("/a/b/c");
    client.remove("/a/b/c");
    const auto protected_node = client.create_protected("/x-", "data", {.mode = CreateMode::kEphemeral});
    check(client.create_protected("/y").path != protected_node.path, "protected nodes");
    client.sync();
    client.sync("/a", {.timeout = 10s});
}

void identities(BlockingClient& client) {
    client.add_auth("digest", "bob:secret", {.timeout = 10s});
    check(client.who_am_i().size() >= 2 && client.who_am_i({.timeout = 10s}).size() >= 2, "who am I");
    check(client.set_acl("/a", creator_acl()).aversion == 1, "the ACL is set");
    check(client.get_acl("/a").acl.size() == 1, "and read");
    check(client.set_acl("/a", open_acl(), {.version = 1}).aversion == 2, "and set again");
}

void several_at_once(BlockingClient& client) {
    check(client.multi(Multi().check("/a").create("/m")).size() == 2, "a multi");
    check(client.multi_read(MultiRead().get("/a").children("/a"), {.timeout = 10s}).size() == 2, "several reads");
}

void watches(BlockingClient& client) {
    BlockingWatch watch = client.watch("/w", /*recursive=*/true, kWatchCapacity);
    check(!watch.next(10ms), "no event yet");
    client.create("/w");
    const std::optional<Event> event = watch.next(10s);
    check(event && event->type == EventType::kCreated && event->path == "/w", "an event");
    client.remove_watches("/w", WatcherType::kPersistentRecursive);
}

void failures(BlockingClient& client) {
    try {
        client.get("/none");
        check(false, "a failed operation throws");
    } catch (const boost::system::system_error& error) {
        check(error.code() == Errc::kNoNode, std::string("a failed operation throws: ") + error.what());
    }
    try {
        client.reconfig(Reconfig{.joining = "server.9=127.0.0.1:1:2;3"});
        check(false, "reconfig without reconfigEnabled is refused");
    } catch (const boost::system::system_error& error) {
        check(true, std::string("reconfig without reconfigEnabled is refused: ") + error.what());
    }
}

asio::awaitable<bool> under_a_lock(Client& client) {
    zabd::recipes::Lock lock(client, "/lock");
    auto grant = co_await lock.acquire();
    const bool held = grant.held();
    co_await grant.release();
    co_return held;
}

}  // namespace

int main(int argc, char** argv) try {
    const std::string servers = argc > 1 ? argv[1] : "127.0.0.1:2181";
    std::string root;
    {
        BlockingClient client(servers);
        root = client.create("/blocking-", "", {.mode = CreateMode::kPersistentSequential}).path;
    }
    BlockingClient client(servers + root, {.session_timeout = 10s});
    nodes(client);
    identities(client);
    several_at_once(client);
    watches(client);
    failures(client);
    check(client.run(under_a_lock(client.async())), "a recipe runs on the client's thread");
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
