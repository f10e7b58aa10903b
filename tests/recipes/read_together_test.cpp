#include "recipes/read_together.hpp"

#include "tests/recipes/expect.hpp"
#include "tests/recipes/support.hpp"

namespace zabd::recipes::tests {

TEST_CASE("many nodes are read in order, with few requests", "[read_together]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        std::vector<std::string> names;
        client::Multi two_of_three;
        for (int i = 0; i < 1'500; ++i) {
            names.push_back(std::to_string(i));
            if (i % 3 != 0) two_of_three.create("/" + names.back(), names.back());
        }
        co_await client.multi(two_of_three);
        const auto before = client.counters().requests;
        const auto nodes = co_await get_together(client, children_of("/", names));
        CHECK(client.counters().requests - before < 30);
        const auto stats = co_await exists_together(client, children_of("/", names));
        REQUIRE(nodes.size() == names.size());
        REQUIRE(stats.size() == names.size());
        for (std::size_t i = 0; i < names.size(); ++i) {
            CHECK(nodes[i].value_or(client::NodeData()).data == (i % 3 != 0 ? names[i] : ""));
            CHECK(stats[i].has_value() == (i % 3 != 0));
        }
    });
}

TEST_CASE("nodes that are too large for one reply are read together too", "[read_together]") {
    const Site site;
    run([&]() -> asio::awaitable<void> {
        auto client = co_await site.connect();
        const std::string data(1'000'000, 'x');
        co_await client.create("/large", data);
        const std::vector<std::string> paths(40, "/large");
        const auto nodes = co_await get_together(client, paths);
        REQUIRE(nodes.size() == paths.size());
        for (const auto& node : nodes) CHECK(node.value().data.size() == data.size());
    });
}

}  // namespace zabd::recipes::tests
