#include "recipes/tree_mirror.hpp"

#include "tests/catch.hpp"

#include <set>
#include <string>
#include <vector>

namespace zabd::recipes {

namespace {

using Type = TreeChange::Type;

client::NodeData node(std::uint64_t czxid, std::uint64_t mzxid, std::string data = "") {
    client::NodeData read{.data = std::move(data), .stat = {}};
    read.stat.czxid = Zxid{czxid};
    read.stat.mzxid = Zxid{mzxid};
    return read;
}

TreeMirror mirror_of(const std::vector<std::string>& paths) {
    TreeMirror mirror;
    for (const auto& path : paths) mirror.update_node(path, node(1, 1));
    return mirror;
}

}  // namespace

TEST_CASE("a node is added, then changes with its mzxid", "[recipes][tree]") {
    TreeMirror mirror;
    CHECK(mirror.update_node("/a", node(1, 1, "one")) == TreeChanges{{Type::kAdded, "/a"}});
    CHECK(mirror.update_node("/a", node(1, 1, "one")).empty());
    CHECK(mirror.update_node("/a", node(1, 2, "two")) == TreeChanges{{Type::kChanged, "/a"}});
    REQUIRE(mirror.find("/a") != nullptr);
    CHECK(mirror.find("/a")->data == "two");
    CHECK(mirror.bytes() == 5);
    CHECK(mirror.find("/") == nullptr);
}

TEST_CASE("a node made anew has nothing of the old one", "[recipes][tree]") {
    auto mirror = mirror_of({"/a", "/a/b", "/ab"});
    const TreeChanges expected{{Type::kRemoved, "/a/b"}, {Type::kRemoved, "/a"}, {Type::kAdded, "/a"}};
    CHECK(mirror.update_node("/a", node(5, 5)) == expected);
    CHECK(mirror.children("/a").empty());
    CHECK(mirror.size() == 2);
}

TEST_CASE("a node goes with all below it, and nothing else", "[recipes][tree]") {
    auto mirror = mirror_of({"/a", "/a-b", "/a.b", "/a/b", "/a/b/c", "/a0", "/b"});
    const TreeChanges expected{{Type::kRemoved, "/a/b/c"}, {Type::kRemoved, "/a/b"}, {Type::kRemoved, "/a"}};
    CHECK(mirror.remove_node("/a") == expected);
    CHECK(mirror.children("/") == std::vector<std::string>{"a-b", "a.b", "a0", "b"});
    CHECK(mirror.remove_node("/a").empty());
}

TEST_CASE("the root goes with everything", "[recipes][tree]") {
    auto mirror = mirror_of({"/", "/a", "/a/b"});
    CHECK(mirror.remove_node("/").size() == 3);
    CHECK(mirror.size() == 0);
    CHECK(mirror.bytes() == 0);
}

TEST_CASE("children that are not listed go", "[recipes][tree]") {
    auto mirror = mirror_of({"/a", "/a/1", "/a/1/x", "/a/2", "/a/3"});
    const TreeChanges expected{{Type::kRemoved, "/a/1/x"}, {Type::kRemoved, "/a/1"}, {Type::kRemoved, "/a/3"}};
    CHECK(mirror.update_children("/a", {"2", "new"}) == expected);
    CHECK(mirror.children("/a") == std::vector<std::string>{"2"});
}

TEST_CASE("children are told from what is below them, whatever their names", "[recipes][tree]") {
    const auto mirror = mirror_of({"/", "/a", "/a/b", "/a/b!", "/a/b/c", "/a/b/c/d", "/a/b0", "/a/orphan/x", "/z"});
    CHECK(mirror.children("/a") == std::vector<std::string>{"b", "b!", "b0"});
    CHECK(mirror.children("/") == std::vector<std::string>{"a", "z"});
    CHECK(mirror.children("/a/b") == std::vector<std::string>{"c"});
    CHECK(mirror.children("/z").empty());
    CHECK(mirror.children("/none").empty());
}

TEST_CASE("changes fit only a copy that could have had them", "[recipes][tree]") {
    using enum ChangeType;
    struct Case {
        const char* name;
        std::vector<Change> changes;
        bool fits;
    };
    const auto c = GENERATE(values<Case>({
        {"a new subtree", {{kCreated, "/a/x"}, {kCreated, "/a/x/y"}, {kChanged, "/a/x/y"}}, true},
        {"all goes and comes back", {{kDeleted, "/a/b"}, {kDeleted, "/a"}, {kCreated, "/a"}}, true},
        {"an unreadable node comes and goes", {{kCreatedUnreadable, "/a/x"}, {kDeleted, "/a/x"}}, true},
        {"a node below an unreadable one", {{kCreatedUnreadable, "/a/x"}, {kCreated, "/a/x/y"}}, false},
        {"a node that exists", {{kCreated, "/a/b"}}, false},
        {"the value of an unknown node", {{kChanged, "/a/x"}}, false},
        {"the value of a deleted node", {{kDeleted, "/a/b"}, {kChanged, "/a/b"}}, false},
        {"a deletion below an unknown node", {{kDeleted, "/a/x/y"}}, false},
        {"the deletion of a parent", {{kDeleted, "/a"}}, false},
        {"a new ACL", {{kChanged, "/a"}, {kReadAgain, "/a/b"}}, false},
    }));
    CAPTURE(c.name);
    CHECK(mirror_of({"/a", "/a/b"}).fits("/a", c.changes) == c.fits);
}

TEST_CASE("the difference of two copies removes children first, and adds parents first", "[recipes][tree]") {
    const auto before = mirror_of({"/a", "/a/again", "/a/again/x", "/a/new-value", "/a/same"});
    TreeMirror after;
    after.add("/a", node(1, 1));
    after.add("/a/again", node(5, 5));
    after.add("/a/again/y", node(6, 6));
    after.add("/a/new-value", node(1, 7));
    after.add("/a/same", node(1, 1));
    const TreeChanges expected{{Type::kRemoved, "/a/again/x"},
                               {Type::kRemoved, "/a/again"},
                               {Type::kAdded, "/a/again"},
                               {Type::kAdded, "/a/again/y"},
                               {Type::kChanged, "/a/new-value"}};
    CHECK(before.changes_to(after) == expected);
}

}  // namespace zabd::recipes
