// The ACLs of created parents, the default ACL, and clients that may only read.
#include "tests/recipes/simple_support.hpp"

#include <algorithm>

namespace zabd::simple::tests {
namespace {

const Acl kCreator{31, "auth", ""};
const Acl kReaders{1, "world", "anyone"};

/// Such as "ann:31 anyone:1". ZooKeeper repeats the last entry if "auth" stands for it too, which is left out.
std::string acl_at(Client& client, const std::string& path) {
    std::string text;
    for (const auto& entry : client.get_acl(path)) {
        const auto word = entry.id.substr(0, entry.id.find(':')) + ":" + std::to_string(entry.permissions);
        if (!text.ends_with(" " + word)) text += (text.empty() ? "" : " ") + word;
    }
    return text;
}

TEST_CASE("simple: created parents never open a protected subtree", "[simple]") {
    struct Case {
        const char* name;
        std::vector<Acl> above, given;
        std::string of_parents;
    };
    const Acl open{31, "world", "anyone"};
    const Acl ben{31, "digest", "ben:7RJfAeIvrl4zdj6sS2fXrQHDvHM="};
    const auto c = GENERATE_COPY(values<Case>({
        {"nothing is protected", {open}, {}, "anyone:31"},
        {"the node is protected", {open}, {kCreator}, "ann:31"},
        {"the subtree is protected", {kCreator, kReaders}, {}, "ann:31 anyone:1"},
        {"both are", {kCreator, ben}, {kCreator}, "ann:31"},
        {"an open node", {kCreator}, {open}, "ann:31"},
        {"a read-only node", {kCreator}, {kReaders}, "ann:31"},
        {"a node for somebody else", {open}, {ben}, "anyone:31"},
        {"a node for all to fill", {kCreator}, {kCreator, {4, "world", "anyone"}}, "ann:31"},
        {"the creator lacks permissions", {{15, "ip", "127.0.0.1"}}, {}, "127.0.0.1:15 ann:31"},
    }));
    CAPTURE(c.name);
    const Site site;
    Client client(site.connection_string());
    client.add_auth("digest", "ann:secret");
    client.create("/app", "", Mode::kPersistent, c.above);
    client.create_with_parents("/app/a/b/node", "", Mode::kPersistent, c.given);
    CHECK(acl_at(client, "/app/a") == c.of_parents);
    CHECK(acl_at(client, "/app/a/b") == c.of_parents);
    CHECK(client.children("/app/a") == std::vector<std::string>{"b"});
}

TEST_CASE("simple: a client without an identity opens nothing where it may only create and read", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.create("/inbox", "", Mode::kPersistent, {{5, "world", "anyone"}});
    CHECK(client.create_with_parents("/inbox/a/b") == "/inbox/a/b");
    CHECK(acl_at(client, "/inbox/a") == "anyone:5");
    CHECK(acl_at(client, "/inbox/a/b") == "anyone:5");
}

TEST_CASE("simple: without a default ACL, all that a client creates gets that of its parent", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.add_auth("digest", "ann:secret");
    client.set_acl("/", {kCreator, kReaders});
    client.create_with_parents("/a/b");
    client.ensure_path("/c/d");
    client.commit(Transaction().create("/e").create("/e/f"));
    Counter(client, "/counter").add(1);
    const auto grant = Lock(client, "/lock").acquire();
    const EphemeralNode node(client, "/g/h");
    Queue(client, "/queue").put("x");
    const auto entry = "/queue/" + client.children("/queue").at(0);
    for (const auto* path : {"/a", "/a/b", "/c", "/c/d", "/e", "/e/f", "/counter", "/lock", grant.path().c_str(), "/g",
                             "/g/h", "/queue", entry.c_str()}) {
        CAPTURE(path);
        CHECK(acl_at(client, path) == "ann:31 anyone:1");
    }
}

TEST_CASE("simple: all that a client creates gets its default ACL", "[simple]") {
    const Site site;
    Client client(site.connection_string(), {.default_acl = {kCreator}});
    client.add_auth("digest", "ann:secret");
    client.create_with_parents("/a/b");
    client.ensure_path("/c/d");
    client.commit(Transaction().create("/e").create("/given", "", Mode::kPersistent, {kReaders}));
    Counter(client, "/counter").add(1);
    const auto grant = Lock(client, "/lock").acquire();
    const EphemeralNode node(client, "/f/g");
    for (const auto* path :
         {"/a", "/a/b", "/c", "/c/d", "/e", "/counter", "/lock", grant.path().c_str(), "/f", "/f/g"}) {
        CAPTURE(path);
        CHECK(acl_at(client, path) == "ann:31");
    }
    client.create_with_parents("/h/read-only", "", Mode::kPersistent, {kReaders});
    CHECK(acl_at(client, "/h") == "ann:31");
    CHECK(acl_at(client, "/given") == "anyone:1");
}

TEST_CASE("simple: a lock with an ACL refuses a path in which anybody may delete", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    client.add_auth("digest", "ann:secret");
    client.create("/open");
    CHECK(refusal_of([&] { return Lock(client, "/open", {.acl = {kCreator}}).acquire(); }) == Errc::kOpenPath);
    CHECK(client.children("/open").empty());
    CHECK(Lock(client, "/own", {.acl = {kCreator}}).acquire().held());
}

TEST_CASE("simple: ensure_path writes a path that a lock has created, so that it stays", "[simple]") {
    const Site site;
    Client client(site.connection_string());
    const auto grant = Lock(client, "/report").acquire();
    client.ensure_path("/report");
    client.ensure_path("/report");
    const auto stat = client.get("/report").stat;
    CHECK(stat.version == 3);
    CHECK(stat.mzxid != stat.czxid);
}

TEST_CASE("simple: observers create nothing, and need no right to", "[simple]") {
    const Site site;
    Client writer(site.connection_string());
    writer.add_auth("digest", "ann:secret");
    if (GENERATE(false, true)) writer.set_acl("/", {kCreator, kReaders});
    Client reader(site.connection_string());
    ServiceRegistry registry(reader, "/services");
    Heard heard;
    const auto watch = registry.watch("web", [&](const auto& all) { heard.add(std::to_string(all.size())); });
    CHECK(registry.instances("web").empty());
    CHECK(registry.services().empty());
    CHECK(Counter(reader, "/counter").get() == 0);
    CHECK(Lock(reader, "/lock").contenders().empty());
    CHECK(Barrier(reader, "/barrier").wait(kTimeMax));
    CHECK_FALSE(TreeCache(reader, "/tree").find("/tree"));
    CHECK(reader.children("/").empty());
    const auto announced = ServiceRegistry(writer, "/services").announce({"web"});
    CHECK(heard.await(2) == std::vector<std::string>{"0", "1"});
}

TEST_CASE("simple: what an ACL refuses in the background reaches the program", "[simple]") {
    const Site site;
    Heard heard;
    Client client(site.connection_string(),
                  {.on_background_error = [&](const Error& error) { heard.add(error.what()); }});
    std::optional<EphemeralNode> node(std::in_place, client, "/a/node");
    SECTION("the removal") {
        client.set_acl("/a", {kReaders});
        CHECK(refusal_of([&] { return EphemeralNode(client, "/a/only-thrown"); }) == Errc::kNoAuth);
        CHECK(refusal_of([&] { Counter(client, "/a").add(1); }) == Errc::kNoAuth);
        node.reset();
        CHECK(heard.await(1) == std::vector<std::string>{"remove /a/node: no permission"});
    }
    SECTION("the new node") {
        client.set_acl("/a", {{1 | 8, "world", "anyone"}});
        client.remove("/a/node");
        CHECK(heard.await(1) == std::vector<std::string>{"cannot keep /a/node: no permission"});
        CHECK(refusal_of([&] { node->set("x"); }) == Errc::kNoAuth);
    }
}

}  // namespace
}  // namespace zabd::simple::tests
