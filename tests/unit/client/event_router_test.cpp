#include "client/event_router.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"

namespace zabd::client::tests {

TEST_CASE("a watch is set for a sink that listens, and returned for one that was dropped", "[client][router]") {
    EventRouter router("/app");
    const auto sink = std::make_shared<Listener>();
    const Arming arming{WatchKind::kExists, "/app/a", sink};
    router.add(*sink);
    CHECK(router.arm(arming, Errc::kNoNode).empty());
    router.send_event(EventType::kCreated, "/app/a", Zxid(1));
    CHECK(sink->heard() == std::vector<std::string>{"created /a"});

    CHECK(router.drop(*sink).empty());
    CHECK(router.arm(arming, Errc::kNoAuth).empty());
    CHECK(router.arm(arming, {}).at(0).path == "/app/a");
}

TEST_CASE("a sink that another one drops does not get the same event", "[client][router]") {
    EventRouter router("");
    Listener first, second;
    router.add(first);
    router.add(second);
    first.after_event = [&] { (void)router.drop(second); };
    router.send_state(State::kLost);
    CHECK(first.heard().size() == 1);
    CHECK(second.heard().empty());
}

}  // namespace zabd::client::tests
