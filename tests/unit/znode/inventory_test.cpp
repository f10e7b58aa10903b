#include "znode/inventory.hpp"

#include "tests/catch.hpp"
#include "znode/owner.hpp"
#include "znode/tree.hpp"

namespace zabd::znode {

TEST_CASE("an inventory has each kind of node in its own index, until the node is removed", "[znode][inventory]") {
    struct Case {
        std::int64_t owner;
        std::size_t ephemerals, containers, deadlines;
    };
    const auto c = GENERATE(values<Case>({
        {kPersistentOwner, 0, 0, 0},
        {7, 1, 0, 0},
        {kContainerOwner, 0, 1, 0},
        {ttl_owner(5), 0, 0, 1},
    }));
    CAPTURE(c.owner);
    Tree tree(AclId::kOpen);
    const Node& node = tree.create({.path = "/a",
                                    .data = Bytes::copy_of(std::string_view("one")),
                                    .owner = c.owner,
                                    .zxid{},
                                    .parent_creations = 1});
    Inventory inventory;
    inventory.add(node, 9, "/a");
    CHECK(inventory.ephemerals().slots().size() == c.ephemerals);
    CHECK(inventory.containers().size() == c.containers);
    CHECK(inventory.ttl_deadlines().size() == c.deadlines);
    CHECK(inventory.bytes() == 5);
    CHECK(inventory.memory_bytes() >= kNodeBytes + heap_bytes(3));

    inventory.remove(node, "/a");
    inventory.check_against({});
    CHECK(inventory.memory_bytes() == 0);
}

TEST_CASE("an inventory follows the data and the deadline of a node that changes", "[znode][inventory]") {
    Tree tree(AclId::kOpen);
    const Node& node =
        tree.create({.path = "/a", .data{}, .owner = ttl_owner(5), .zxid{}, .time_ms = 100, .parent_creations = 1});
    Inventory inventory;
    inventory.add(node, 9, "/a");
    inventory.remove_deadline(node);
    tree.set_data({.path = "/a", .data = "four", .zxid{}, .time_ms = 200});
    inventory.add_deadline(node, 9);
    inventory.note_data(node, 0);
    CHECK(inventory.bytes() == 6);
    REQUIRE(inventory.ttl_deadlines().size() == 1);
    CHECK(inventory.ttl_deadlines().begin()->first.first == WallTime{205});

    Inventory recomputed;
    recomputed.add(node, 9, "/a");
    CHECK(inventory.memory_bytes() == recomputed.memory_bytes());
}

}  // namespace zabd::znode
