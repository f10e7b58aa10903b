#include "znode/restored_nodes.hpp"

#include "tests/catch.hpp"

namespace zabd::znode {

TEST_CASE("a restored node gets its path from its parent's id, also among ids with gaps", "[znode][restored_nodes]") {
    NodeStore store;
    RestoredNodes restored;
    const auto add = [&](std::uint64_t id, std::uint64_t parent, const char* name) -> std::string {
        NodeRecord stored;
        stored.id = NodeId{id};
        stored.parent = NodeId{parent};
        stored.name = name;
        const auto place = restored.place_of(stored, store);
        if (!place) return "refused";
        const Slot slot = store.add(place->path, place->parent, name);
        store.at(slot).id = stored.id;
        restored.add(stored.id, slot);
        return std::string(place->path);
    };
    CHECK(add(1, 0, "") == "/");
    CHECK(add(4, 1, "a") == "/a");
    CHECK(add(5, 4, "longer") == "/a/longer");
    CHECK(add(7, 4, "b") == "/a/b");
    CHECK(add(8, 3, "lost") == "refused");
    CHECK(add(9, 4, "c/d") == "refused");
    CHECK(add(10, 5, "e") == "/a/longer/e");
    CHECK(add(11, 1, "f") == "/f");
}

}  // namespace zabd::znode
