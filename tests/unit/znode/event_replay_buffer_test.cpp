#include "znode/event_replay_buffer.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::znode {
namespace {

TEST_CASE("a change counts below each ancestor and nowhere else, whatever the lengths of the names", "[znode]") {
    const char letter = GENERATE('a', '.', '0', '\xaf');  // the last three are close to a slash
    for (std::size_t first = 1; first < 18; ++first) {
        for (std::size_t second = 1; second < 10; ++second) {
            const auto top = "/" + std::string(first, letter), parent = top + "/" + std::string(second, letter);
            CAPTURE(parent);
            LastChanges changes(Zxid{1});
            changes.note(Zxid{7}, parent + "/n");
            for (const auto& above : {std::string("/"), top, parent}) CHECK(changes.below(above) == Zxid{7});
            for (const auto& other : {parent + "/n", parent + letter, top + letter})
                CHECK(changes.below(other) == Zxid{1});
        }
    }
}

}  // namespace
}  // namespace zabd::znode
