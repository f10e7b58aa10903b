#include "client/inbox.hpp"

#include "tests/catch.hpp"

#include <string>

namespace zabd::client::tests {

TEST_CASE("a burst of tasks asks for one wake-up, and keeps its order", "[client][inbox]") {
    Inbox inbox;
    std::string done;
    CHECK(inbox.add([&] { done += 'a'; }));
    CHECK_FALSE(inbox.add([&] { done += inbox.add([] {}) ? "b, woken again" : "b"; }));
    for (auto& task : inbox.take()) task();
    CHECK(done == "ab, woken again");
}

}  // namespace zabd::client::tests
