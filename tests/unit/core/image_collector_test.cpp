#include "core/image_collector.hpp"

#include "tests/catch.hpp"

namespace zabd::core {

TEST_CASE("images are taken at the start, and then only after a change", "[core][image_collector]") {
    const znode::State state;
    const auto& root = *state.tree.find("/");
    ImageCollector images({});
    CHECK(images.take(state.tree, Zxid{}, Instant{Millis(1)}));
    CHECK_FALSE(images.take(state.tree, Zxid{}, Instant{Millis(2)}));
    CHECK(images.taken_at() == Instant{Millis(1)});

    images.add(znode::NodeChange{&root, root.id});
    images.add(znode::NodeChange{&root, root.id});
    images.add(SessionImage::open(SessionId{7}, 4000, false));
    CHECK(images.has_marked_nodes());
    const auto taken = images.take(state.tree, Zxid{2}, Instant{Millis(3)});
    REQUIRE(taken);
    CHECK(taken->zxid == Zxid{2});
    CHECK(taken->digest == state.tree.digest());
    CHECK(taken->nodes.size() == 1);
    CHECK(taken->sessions.size() == 1);
    CHECK_FALSE(images.has_marked_nodes());
}

TEST_CASE("the changes of a replaced state never reach the checkpoint", "[core][image_collector]") {
    const znode::State state;
    ImageCollector images(state.images());
    images.add_log_bytes(1 << 30);
    CHECK(images.has_many());
    images.clear();
    CHECK_FALSE(images.has_many());
    CHECK_FALSE(images.take(state.tree, Zxid{}, {}));
}

}  // namespace zabd::core
