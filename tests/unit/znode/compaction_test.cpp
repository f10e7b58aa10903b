#include "znode/compaction.hpp"

#include "tests/catch.hpp"
#include "tests/unit/znode/replica.hpp"

#include <random>
#include <string>
#include <vector>

using namespace zabd;
using namespace zabd::znode;

namespace {

std::vector<NodeRecord> records_of(const Tree& tree) {
    std::vector<NodeRecord> records;
    tree.for_each_in_subtree(*tree.find("/"), [&](const Node& node) { records.push_back(tree.record_of(node)); });
    return records;
}

/// One more than the highest slot that a node has.
std::size_t slots_of(const Tree& tree) {
    Slot highest = 0;
    tree.for_each_node([&](const Node& node) {
        if (node.first_child() != kNoSlot)
            highest = std::max({highest, node.first_child(), tree.at(node.first_child()).previous_sibling});
        if (node.next_sibling != kNoSlot) highest = std::max(highest, node.next_sibling);
    });
    return highest + 1;
}

}  // namespace

TEST_CASE("a compaction leaves no free slot", "[znode][compaction]") {
    Replica replica;
    Compaction compaction;
    for (int i = 0; i < 1000; ++i) replica.create("/n" + std::to_string(i), "data");
    for (int i = 0; i < 450; ++i) replica.remove("/n" + std::to_string(i));
    (void)replica.take_images();
    REQUIRE(replica.state.tree.compact(compaction, 10'000));
    CHECK(slots_of(replica.state.tree) == replica.state.tree.node_count());
}

TEST_CASE("a compaction changes nothing that can be seen, while the tree goes on changing", "[znode][compaction]") {
    const auto seed = GENERATE(range(1U, 11U));
    CAPTURE(seed);
    std::mt19937 random(seed);
    Replica compacted, plain;
    std::vector<std::string> paths{""};
    int made = 0;
    const auto change = [&](unsigned creations_in_ten) {
        const auto at = random() % paths.size();
        const auto path = paths[at];
        const auto& node = plain.node(path);
        if (random() % 10 < creations_in_ten && node.owner() == 0) {
            const bool ephemeral = random() % 4 == 0;
            paths.push_back(path + "/" + std::string(random() % 20, 'n') + std::to_string(++made));
            for (auto* replica : {&compacted, &plain})
                ephemeral ? replica->create_ephemeral(paths.back()) : replica->create(paths.back(), path);
        } else if (at != 0 && node.child_count() == 0) {
            for (auto* replica : {&compacted, &plain}) replica->remove(path);
            paths.erase(paths.begin() + static_cast<std::ptrdiff_t>(at));
        }
    };
    Compaction compaction;
    int passes = 0;
    for (const auto creations_in_ten : {9U, 0U, 0U, 8U, 0U, 0U}) {
        for (int i = 0; i < 1500; ++i) {
            change(creations_in_ten);
            (void)compacted.take_images();
            if (i % 5 == 0 && compacted.state.tree.compact(compaction, 5)) ++passes;
        }
        compacted.state.check_invariants();
        REQUIRE(records_of(compacted.state.tree) == records_of(plain.state.tree));
        REQUIRE(compacted.state.tree.digest() == plain.state.tree.digest());
    }
    CHECK(passes >= 2);
}

TEST_CASE("an index that has shrunk finds all that is left", "[znode][compaction]") {
    PathIndex index;
    const auto hash_of = [](Slot slot) { return slot * 2654435761U; };
    for (Slot slot = 0; slot < 20'000; ++slot) index.add(hash_of(slot), slot);
    for (Slot slot = 0; slot < 20'000; ++slot)
        if (slot % 10 != 0) index.remove(hash_of(slot), slot);
    std::size_t buckets_freed = 0;
    while (index.shrink()) ++buckets_freed;
    CHECK(buckets_freed > 3500);
    for (Slot slot = 0; slot < 20'000; ++slot)
        REQUIRE(index.find(hash_of(slot), [&](Slot found) { return found == slot; }) ==
                (slot % 10 == 0 ? slot : kNoSlot));
}
