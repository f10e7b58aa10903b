#include "znode/path_list.hpp"

#include "replica.hpp"
#include "tests/catch.hpp"
#include "wire/requests.hpp"

namespace zabd::znode {

TEST_CASE("a list has the paths that begin with its prefix, and knows their size", "[znode][path]") {
    const std::vector<std::string_view> paths{"/a/b/c", "/ab/c", "/a/bb", "/e", "/a/b/d"};
    Replica replica;
    for (const auto* parent : {"/a", "/ab", "/a/b"}) replica.create(parent);
    for (const auto path : paths) replica.create(path);
    const auto& store = replica.state.tree.store();
    for (const auto* prefix : {"", "/", "a", "/a", "/a/", "/ab", "/a/b", "/a/b/", "/a/b/c", "/a/b/cc", "/x/b"}) {
        CAPTURE(prefix);
        PathList list(store, prefix);
        wire::NamesReply expected;
        for (const auto path : paths) {
            list.add(store.find(path));
            if (path.starts_with(prefix)) expected.names.push_back(path);
        }
        CHECK(list.encoded_bytes() == wire::encoded(expected).size());
        std::string encoded;
        list.encode(encoded);
        CHECK(encoded == wire::encoded(expected));
    }
}

}  // namespace zabd::znode
