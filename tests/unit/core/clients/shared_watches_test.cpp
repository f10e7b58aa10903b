#include "core/clients/shared_watches.hpp"

#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

#include <string>

namespace zabd::core::test {
namespace {

std::string shared_events_for(Server& server, const wire::Id& reader) {
    constexpr const char* kTypes[] = {"created", "deleted", "data", "acl", "children"};
    std::string seen;
    for (const auto& [event] : server.take_shared_events())
        if (event->is_visible_to({&reader, 1}))
            seen += event->path + " " + kTypes[std::to_underlying(event->type)] + "; ";
    return seen;
}

}  // namespace

TEST_CASE("a shared watch reports its scope, as far as the reader may see it", "[core][watches]") {
    struct Case {
        WatchScope scope;
        const char *address, *seen;
    };
    const auto c = GENERATE(values<Case>({
        {WatchScope::kNone, "127.0.0.1", ""},
        {WatchScope::kNode, "127.0.0.1", "/a created; /a acl; /a children; /a data; "},
        {WatchScope::kNodeAndChildren, "127.0.0.1",
         "/a created; /a acl; /a/b created; /a children; /a/b children; /a data; "},
        {WatchScope::kNodeAndChildren, "10.0.0.1", "/a created; /a acl; "},
    }));
    Server server;
    const auto session = server.connect();
    server.step(SetSharedWatch{"/a", WatchScope::kNodeAndChildren});
    server.step(SetSharedWatch{"/a", c.scope});
    REQUIRE(server.create(session, "/a") == wire::ErrorCode::kOk);
    const wire::AclList own{{wire::kRead | wire::kWrite | wire::kCreate, {"ip", "127.0.0.1"}}};
    server.ask(session, 1, wire::OpCode::kSetAcl, wire::SetAclRequest{"/a", own, -1});
    REQUIRE(server.next(session).header.error == wire::ErrorCode::kOk);
    for (const auto* path : {"/a/b", "/a/b/c", "/other"}) REQUIRE(server.create(session, path) == wire::ErrorCode::kOk);
    server.ask(session, 2, wire::OpCode::kSetData, wire::SetDataRequest{"/a", "1", -1});
    CHECK(shared_events_for(server, {"ip", c.address}) == c.seen);
}

}  // namespace zabd::core::test
