#include "znode/path_trie.hpp"

#include "tests/catch.hpp"
#include "znode/path.hpp"

#include <map>
#include <random>

namespace zabd::znode {

TEST_CASE("a trie finds the same paths at or above a path as a search of all", "[znode][path]") {
    std::mt19937 random(1);
    const std::vector<std::string> names{"/a", "/ab", "/b", "/" + std::string(1500, 'a')};
    const auto any_path = [&] {
        std::string path;
        for (auto depth = random() % 4; depth > 0; --depth) path += names[random() % names.size()];
        return path.empty() ? std::string(kRootPath) : path;
    };
    PathTrie trie;
    std::map<std::string, std::uint32_t> all;
    for (std::uint32_t round = 0; round < 3000; ++round) {
        if (const auto path = any_path(); all.erase(path) != 0) {
            trie.remove(path);
        } else if (random() % 3 == 0) {
            trie.add(path, all[path] = round);
        }
        const auto asked = any_path();
        std::vector<std::uint32_t> found, expected;
        trie.for_each_covering(asked, [&](std::string_view, std::uint32_t value) { found.push_back(value); });
        for (const auto& [top, value] : all)
            if (is_at_or_below(asked, top)) expected.push_back(value);
        REQUIRE(found == expected);
    }
}

}  // namespace zabd::znode
