#include "znode/node_store.hpp"

#include "replica.hpp"
#include "tests/catch.hpp"

namespace zabd::znode {

TEST_CASE("the sums of a subtree follow its nodes, whether they are few or many", "[znode][tree]") {
    Replica replica;
    const auto& tree = replica.state.tree;
    for (int life = 0; life < 2; ++life) {
        replica.create("/top", "1");
        replica.create("/top/in");
        const auto check = [&](std::uint32_t leaves) {
            REQUIRE(tree.sums_at("/top") == NodeSums{2 + leaves, leaves / 2, 1 + 3 * leaves});
            REQUIRE(tree.store().child_name_bytes(replica.node("/top/in")) == 4 * leaves);
            REQUIRE(tree.store().child_name_bytes(replica.node("/top")) == 2);
        };
        const auto leaf = [](std::uint32_t i) { return "/top/in/" + std::to_string(1000 + i); };
        for (std::uint32_t i = 1; i <= 100; check(i++)) {
            i % 2 == 0 ? replica.create_ephemeral(leaf(i)) : replica.create(leaf(i), "12345");
            replica.set_data(leaf(i), "123");
        }
        for (std::uint32_t i = 100; i > 0; check(--i)) replica.remove(leaf(i));
        replica.remove("/top/in");
        replica.remove("/top");
        CHECK(tree.sums_at("/top") == NodeSums{});
        tree.check_invariants();
    }
}

TEST_CASE("the deepest ancestor that exists is found at each depth", "[znode][tree]") {
    Replica replica;
    const std::string path = "/a/bbbbbbbbbbbbbbbbbb/c/dd/e/f";
    for (std::size_t end = 0; end != std::string::npos; end = path.find('/', end + 1)) {
        if (end != 0) replica.create(path.substr(0, end));
        CHECK(replica.state.tree.existing_ancestor(path) == path.substr(0, end));
    }
}

}  // namespace zabd::znode
