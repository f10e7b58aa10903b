#include "znode/node.hpp"

#include "tests/catch.hpp"
#include "tests/unit/znode/replica.hpp"

#include <string>
#include <vector>

namespace zabd::znode {

TEST_CASE("a name of any length is found at any place of a path, by all its bytes and no others", "[znode][node]") {
    const auto size = GENERATE(range(1u, 18u));
    const auto text = std::string("abcdefghijklmnopq").substr(0, size);
    const NodeName name(text);
    REQUIRE(name.view() == text);
    for (std::size_t at = 0; at < 10; ++at) {
        for (std::size_t rest = 0; rest < 10; ++rest) {
            for (std::size_t wrong = 0; wrong < at + size + rest; ++wrong) {
                std::vector<char> path(at + size + rest, '/');  // without spare bytes, for the sanitizer
                text.copy(path.data() + at, size);
                path[wrong] = '#';
                REQUIRE(name.is_in({path.data(), path.size()}, at) == (wrong < at || wrong >= at + size));
            }
        }
    }
}

TEST_CASE("a node is plain until it changes, also after a restart", "[znode][node]") {
    Replica replica;
    replica.create("/same", "data", kReadOnlyAcl);
    replica.create("/other", std::string(GENERATE(0, 441, 442, 443, 5000), 'x'));
    const auto created = replica.header.time_ms;
    SECTION("its data") { replica.set_data("/other", "new"); }
    SECTION("its ACL") { replica.set_acl("/other", kReadOnlyAcl); }
    SECTION("its children") { replica.create("/other/child"); }

    auto restored = Tree::empty();
    for (const auto& image : replica.state.images().nodes) REQUIRE(restored.restore(image.record, image.data));
    for (const Tree* tree : {&replica.state.tree, &restored}) {
        tree->check_invariants();
        CHECK(tree->find("/same")->plain());
        CHECK_FALSE(tree->find("/other")->plain());
        CHECK(tree->find("/other")->ctime_ms() == created);
    }
    CHECK(restored.digest() == replica.state.tree.digest());
}

}  // namespace zabd::znode
