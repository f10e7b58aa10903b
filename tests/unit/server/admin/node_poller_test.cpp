// From looks at a tree to events, with a tree of its own behind the looks.
#include "server/admin/node_poller.hpp"

#include "tests/catch.hpp"

#include <algorithm>
#include <map>
#include <ostream>
#include <string>

namespace zabd::admin {

static std::ostream& operator<<(std::ostream& out, const NodeEvent& event) {
    return out << event.path << " " << name_of(event.type);
}

namespace {

using Type = NodeEvent::Type;
using Events = std::vector<NodeEvent>;

/// /d and its children, as a core would show them.
class FollowedDirectory {
public:
    void create(const std::string& name) {
        children_[name] = {.czxid = next(), .mzxid = now_, .pzxid = now_};
        stat_.pzxid = now_;
    }
    void remove(const std::string& name) {
        children_.erase(name);
        stat_.pzxid = next();
    }
    void change(const std::string& name) { children_.at(name).mzxid = next(); }
    void change_below(const std::string& name) { children_.at(name).pzxid = next(); }
    void change_self() { stat_.mzxid = next(); }
    void set_there(bool there) {
        there_ = there;
        children_.clear();
        next();
        if (there) stat_ = {.czxid = now_, .mzxid = now_, .pzxid = now_};
    }

    [[nodiscard]] Zxid now() const { return now_; }
    [[nodiscard]] core::NodeAnswer node() const {
        core::NodeAnswer answer;
        answer.error = there_ ? wire::ErrorCode::kOk : wire::ErrorCode::kNoNode;
        if (there_) answer.node.stat = stat_;
        return answer;
    }
    [[nodiscard]] core::WalkAnswer walk(const core::WalkQuery& query) const {
        core::WalkAnswer answer;
        if (!there_) answer.error = wire::ErrorCode::kNoNode;
        auto child = query.cursor.empty() ? children_.begin() : children_.upper_bound(query.cursor);
        for (; child != children_.end() && answer.nodes.size() < query.nodes_max; ++child) {
            core::NodeView view;
            view.path = "/d/" + child->first;
            view.readable = true;
            view.stat = child->second;
            answer.nodes.push_back(view);
            answer.next = child->first;
        }
        if (child == children_.end()) answer.next.clear();
        return answer;
    }

private:
    Zxid next() { return now_ = Zxid{now_.value + 1}; }

    Zxid now_{100};
    bool there_ = true;
    wire::Stat stat_{};
    std::map<std::string, wire::Stat> children_;
};

/// A look at all, by slices of two.
Events look(NodePoller& poller, const FollowedDirectory& directory) {
    Events events;
    poller.update(directory.node(), events);
    poller.begin_sweep(directory.now());
    while (poller.sweeping()) poller.update(directory.walk(poller.query(2)), events);
    std::ranges::sort(events, {}, [](const NodeEvent& event) { return std::pair(event.path, event.type); });
    return events;
}

TEST_CASE("the first look tells nothing, and no change nothing more", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c"}) directory.create(name);
    NodePoller poller("/d", 100);
    CHECK(look(poller, directory).empty());
    CHECK(look(poller, directory).empty());
}

TEST_CASE("what happens to a node and its children is told once", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c"}) directory.create(name);
    NodePoller poller("/d", 100);
    look(poller, directory);

    directory.change("b");
    directory.change_below("c");
    directory.change_self();
    CHECK(look(poller, directory) ==
          Events{{"/d", Type::kChanged}, {"/d/b", Type::kChanged}, {"/d/c", Type::kChildren}});
    directory.remove("a");
    directory.create("e");
    CHECK(look(poller, directory) ==
          Events{{"/d", Type::kChildren}, {"/d/a", Type::kDeleted}, {"/d/e", Type::kCreated}});
    directory.remove("b");
    directory.create("b");
    CHECK(look(poller, directory) ==
          Events{{"/d", Type::kChildren}, {"/d/b", Type::kCreated}, {"/d/b", Type::kDeleted}});
    CHECK(look(poller, directory).empty());
}

TEST_CASE("a node that goes takes its children along, and one that comes brings its own", "[admin][events]") {
    FollowedDirectory directory;
    directory.create("a");
    NodePoller poller("/d", 100);
    look(poller, directory);
    directory.set_there(false);
    CHECK(look(poller, directory) == Events{{"/d", Type::kDeleted}, {"/d/a", Type::kDeleted}});
    CHECK(look(poller, directory).empty());
    directory.set_there(true);
    directory.create("a");
    CHECK(look(poller, directory) == Events{{"/d", Type::kCreated}, {"/d/a", Type::kCreated}});
}

TEST_CASE("of a directory with too many names, deletions are told by the parent", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c", "e"}) directory.create(name);
    NodePoller poller("/d", 3);
    CHECK(look(poller, directory).empty());
    directory.change("b");
    CHECK(look(poller, directory) == Events{{"/d/b", Type::kChanged}});
    directory.remove("a");
    CHECK(look(poller, directory) == Events{{"/d", Type::kChildren}});
    // Few enough: known from now on.
    CHECK(look(poller, directory).empty());
    directory.remove("b");
    CHECK(look(poller, directory) == Events{{"/d", Type::kChildren}, {"/d/b", Type::kDeleted}});
}

TEST_CASE("what changes between two slices of the first sweep is told", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c", "e"}) directory.create(name);
    NodePoller poller("/d", 100);
    Events events;
    poller.update(directory.node(), events);
    poller.begin_sweep(directory.now());
    poller.update(directory.walk(poller.query(2)), events);
    directory.change("c");
    directory.create("f");
    poller.update(directory.walk(poller.query(9)), events);
    CHECK_FALSE(poller.sweeping());
    CHECK(events == Events{{"/d/c", Type::kChanged}, {"/d/f", Type::kCreated}});
}

TEST_CASE("what changes behind a sweep is told by the next one", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c"}) directory.create(name);
    NodePoller poller("/d", 100);
    look(poller, directory);
    directory.change("c");
    const auto begun = directory.now();
    Events events;
    poller.begin_sweep(begun);
    poller.update(directory.walk(poller.query(2)), events);
    directory.remove("a");
    poller.begin_sweep(directory.now());  // one is running
    poller.update(directory.walk(poller.query(2)), events);
    CHECK(events == Events{{"/d/c", Type::kChanged}});
    poller.begin_sweep(begun);
    CHECK_FALSE(poller.sweeping());
    poller.begin_sweep(directory.now());
    REQUIRE(poller.sweeping());
    poller.update(directory.walk(poller.query(9)), events);
    CHECK(events == Events{{"/d/c", Type::kChanged}, {"/d/a", Type::kDeleted}});
}

TEST_CASE("a sweep whose tree was replaced begins anew", "[admin][events]") {
    FollowedDirectory directory;
    for (const auto* name : {"a", "b", "c"}) directory.create(name);
    NodePoller poller("/d", 100);
    look(poller, directory);
    directory.change("a");
    Events events;
    poller.begin_sweep(directory.now());
    poller.update(directory.walk(poller.query(2)), events);
    poller.update(core::WalkAnswer{.error = wire::ErrorCode::kBadArguments}, events);
    CHECK(poller.query(2).cursor.empty());
    while (poller.sweeping()) poller.update(directory.walk(poller.query(2)), events);
    CHECK(events == Events{{"/d/a", Type::kChanged}});
}

}  // namespace
}  // namespace zabd::admin
