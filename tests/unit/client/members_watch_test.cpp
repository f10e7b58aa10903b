#include "client/members_watch.hpp"

#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"
#include "wire/requests.hpp"

namespace zabd::client::tests {

TEST_CASE("the members are read once there is a session, and again after each change", "[client][members]") {
    const auto watch = std::make_shared<MembersWatch>();
    Dialogue talk;
    const auto follow = [&] { return watch->follow(talk.protocol, talk.now).value_or("nothing"); };
    CHECK(follow() == "nothing");
    CHECK(talk.protocol.waiting() == 0);
    talk.connect();
    for (const auto* text : {"old", "new"}) {
        CHECK(follow() == "nothing");
        talk.answer(talk.hear().at(0).xid, wire::ErrorCode::kOk, wire::encoded(wire::DataReply{text, {}}));
        CHECK(follow() == text);
        CHECK(talk.hear().empty());
        talk.event(wire::EventType::kNodeDataChanged, "/zookeeper/config");
    }
}

}  // namespace zabd::client::tests
