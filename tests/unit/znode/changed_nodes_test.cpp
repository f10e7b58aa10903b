#include "znode/changed_nodes.hpp"

#include "tests/catch.hpp"
#include "tests/unit/znode/replica.hpp"

namespace zabd::znode {

TEST_CASE("many changes of a node give one image", "[znode][changed_nodes]") {
    Replica replica;
    replica.create("/a", "one");
    const auto before = replica.take_images().nodes;
    replica.set_data("/a", "two");
    replica.set_data("/a", "six");
    replica.set_acl("/a", kReadOnlyAcl);
    const auto images = replica.take_images().nodes;
    REQUIRE(images.size() == 1);
    CHECK(images[0].record == replica.state.tree.record_of(replica.node("/a")));
    CHECK(images[0].data.view() == "six");
    CHECK(before.back().data.view() == "one");
    CHECK(replica.take_images().nodes.empty());
}

TEST_CASE("a node that came and went has no image", "[znode][changed_nodes]") {
    Replica replica;
    replica.create("/a");
    replica.remove("/a");
    const auto images = replica.take_images().nodes;
    REQUIRE(images.size() == 1);
    CHECK(images[0].record.id == NodeId::kRoot);
}

TEST_CASE("a new node in the place of a deleted one is not taken for it", "[znode][changed_nodes]") {
    Replica replica;
    replica.create("/a");
    replica.take_images();
    const Node* place = &replica.node("/a");
    const auto id = place->id;
    replica.set_data("/a", "old");
    replica.remove("/a");
    replica.create("/a", "new");
    REQUIRE(&replica.node("/a") == place);
    const auto images = replica.take_images().nodes;
    REQUIRE(images.size() == 3);
    CHECK(images[0].deleted);
    CHECK(images[0].record.id == id);
    CHECK(images[2].data.view() == "new");
}

}  // namespace zabd::znode
