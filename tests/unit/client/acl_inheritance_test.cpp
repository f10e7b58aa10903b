#include "client/acl_inheritance.hpp"

#include "client/answers.hpp"
#include "tests/catch.hpp"
#include "tests/unit/client/dialogue.hpp"
#include "wire/requests.hpp"

#include <deque>

namespace zabd::client::tests {
namespace {

using wire::ErrorCode;
using Lines = std::vector<std::string>;

const AclList kOfAnn{{31, {"digest", "ann:hash"}}};
const AclList kOfBen{{31, {"digest", "ben:hash"}}};

/// A server that answers by hand. It reads requests as lines, such as "/a ann:31" for a create.
struct Inheriting : Dialogue {
    explicit Inheriting(const Options& options = {}) : Dialogue(options) { connect(); }

    Outcomes create(std::string_view path) { return ask(make.create(path, "", {})); }

    static std::string create_line(wire::Decoder& in) {
        wire::CreateRequest create;
        wire::decode(in, create);
        std::string line(create.path);
        if (create.acl == parent_acl()) return line + " parent";
        for (const auto& [permissions, id] : create.acl.value())
            line += " " + (id.id.empty() ? id.scheme : id.id.substr(0, id.id.find(':'))) + ":" +
                    std::to_string(permissions);
        return line;
    }

    static std::string line_of(const Asked& asked) {
        wire::Decoder in(asked.body);
        if (asked.op == wire::OpCode::kCreate2) return create_line(in);
        if (asked.op == wire::OpCode::kMulti) {
            std::string line = "multi";
            while (wire::next_in_multi(in)) line += ", " + create_line(in);
            return line;
        }
        if (asked.op == wire::OpCode::kSync) return "sync";
        if (asked.op == wire::OpCode::kPing) return "ping";
        if (asked.op == wire::OpCode::kAuth) return "auth";
        wire::PathRequest request;
        wire::decode(in, request);
        return (asked.op == wire::OpCode::kGetAcl ? "getACL " : "other ") + std::string(request.path);
    }

    Lines lines() {
        Lines heard;
        for (const auto& asked : hear()) {
            heard.push_back(line_of(asked));
            if (asked.op != wire::OpCode::kPing) unanswered.push_back(asked.xid);
        }
        return heard;
    }

    void reply(ErrorCode error = ErrorCode::kOk, std::string_view body = {}) {
        REQUIRE(!unanswered.empty());
        answer(unanswered.front(), error, body);
        unanswered.pop_front();
        REQUIRE(!protocol.fault());
    }
    void reply(const AclList& acl) { reply(ErrorCode::kOk, wire::encoded(wire::AclReply{acl, {}})); }
    void fail_multi(const std::vector<ErrorCode>& errors) {
        std::string body;
        for (const auto error : errors)
            body += wire::encoded(wire::MultiHeader{wire::OpCode::kError, false, error}) + wire::encoded(error);
        reply(ErrorCode::kOk, body + wire::encoded(wire::kMultiEnd));
    }

    /// Refuses the trial, and answers the sync of the lookups that follow. Returns those.
    Lines refuse() {
        REQUIRE(lines().size() == 1);
        reply(ErrorCode::kInvalidAcl);
        return lookups();
    }
    Lines lookups() {
        auto heard = lines();
        REQUIRE(heard.at(0) == "sync");
        reply();
        heard.erase(heard.begin());
        return heard;
    }

    std::deque<Xid> unanswered;
};

TEST_CASE("after a server has accepted one create without an ACL, all are pipelined", "[client][inherit]") {
    Inheriting talk;
    talk.ask(talk.make.get("/before", {}));
    const auto first = talk.create("/a");
    talk.create("/a/b");
    talk.ask(talk.make.get("/a", {}));
    CHECK(talk.lines() == Lines{"other /before", "/a parent"});
    talk.reply();
    CHECK(talk.lines().empty());
    talk.reply(GENERATE(ErrorCode::kOk, ErrorCode::kNodeExists));
    CHECK(first->times == 1);
    CHECK(talk.lines() == Lines{"/a/b parent", "other /a"});
}

TEST_CASE("an error that may precede the check of the ACL proves nothing about the server", "[client][inherit]") {
    Inheriting talk;
    const auto first = talk.create("/a/b");
    talk.create("/c");
    talk.create("/d");
    talk.lines();
    talk.reply(ErrorCode::kNoNode);
    CHECK(*first == Errc::kNoNode);
    CHECK(talk.lines() == Lines{"/c parent"});
}

TEST_CASE("creates that name an ACL need no trial", "[client][inherit]") {
    Inheriting talk;
    const auto first = talk.ask(talk.make.create("/a", "", {.acl = &kOfAnn}));
    talk.ask(talk.make.create("/b", "", {.acl = &open_acl()}));
    CHECK(talk.lines() == Lines{"/a ann:31", "/b anyone:31"});
    talk.reply(ErrorCode::kInvalidAcl);
    CHECK(*first == Errc::kInvalidAcl);
}

TEST_CASE("for a server that refuses, one round of lookups serves many requests, in order", "[client][inherit]") {
    Inheriting talk;
    const auto first = talk.create("/p/1");
    talk.ask(talk.make.get("/p/1", {}));
    talk.create("/q/1");
    talk.create("/p/2");
    CHECK(talk.refuse() == Lines{"getACL /p", "getACL /q"});
    talk.create("/p/later");  // the lookups may be older than what its caller knows
    talk.reply(kOfAnn);
    CHECK(talk.lines().empty());
    talk.reply(open_acl());
    CHECK(talk.lines() == Lines{"/p/1 ann:31", "other /p/1", "/q/1 anyone:31", "/p/2 ann:31", "sync", "getACL /p"});
    CHECK(first->waits());
    talk.reply();
    CHECK(*first == Errc{});
}

TEST_CASE("a parent is looked up only after the requests that change it", "[client][inherit]") {
    Inheriting talk;
    talk.create("/first");
    const auto change = GENERATE(0, 1, 2);
    talk.ask(change == 0   ? talk.make.create("/p", "", {.acl = &kOfBen})
             : change == 1 ? talk.make.set_acl("/p", kOfBen, {})
                           : talk.make.remove("/p", {}));
    talk.create("/p/child");
    CHECK(talk.refuse() == Lines{"getACL /"});
    talk.reply(open_acl());
    CHECK(talk.lines() == Lines{"/first anyone:31", change == 0 ? "/p ben:31" : "other /p", "sync", "getACL /p"});
}

TEST_CASE("an identity that is added in between keeps its place", "[client][inherit]") {
    Inheriting talk;
    talk.create("/p/1");
    talk.ask(talk.make.add_auth("digest", "ann:secret", {}));
    talk.create("/p/2");
    talk.refuse();
    talk.reply(open_acl());
    CHECK(talk.lines() == Lines{"/p/1 anyone:31", "auth", "sync", "getACL /p"});
}

TEST_CASE("in a multi, a node inherits from a parent that the multi creates", "[client][inherit]") {
    Inheriting talk;
    talk.ask(talk.make.multi(
        Multi().create("/p/own", "", {.acl = &kOfBen}).create("/p/own/x").create("/p/a").create("/p/a/b"), {}));
    talk.lines();
    const auto skipped = ErrorCode::kRuntimeInconsistency;
    talk.fail_multi({ErrorCode::kOk, ErrorCode::kInvalidAcl, skipped, skipped});
    CHECK(talk.lookups() == Lines{"getACL /p"});
    talk.reply(kOfAnn);
    CHECK(talk.lines() == Lines{"multi, /p/own ben:31, /p/own/x ben:31, /p/a ann:31, /p/a/b ann:31"});
}

TEST_CASE("a multi whose named ACL is invalid fails with that error", "[client][inherit]") {
    Inheriting talk;
    const auto multi = talk.ask(talk.make.multi(Multi().create("/a", "", {.acl = &creator_acl()}).create("/b"), {}));
    talk.lines();
    talk.fail_multi({ErrorCode::kInvalidAcl, ErrorCode::kRuntimeInconsistency});
    std::vector<MultiResult> results;
    CHECK(read_answer(multi->error, multi->body, "", results) == Errc::kInvalidAcl);
    CHECK(talk.lines().empty());
}

TEST_CASE("what the client cannot see of a parent's ACL leaves the node more closed", "[client][inherit]") {
    struct Case {
        const char* name;
        std::optional<AclList> parent;  // nullopt: unreadable
        std::string identified, anonymous;
    };
    const auto c = GENERATE(values<Case>({
        {"unreadable", std::nullopt, "/p/a auth:31", "/p/a parent"},
        {"only hidden digests", AclList{{15, {"digest", "ann:x"}}}, "/p/a auth:31", "/p/a parent"},
        {"some", AclList{{31, {"digest", "ann:x"}}, {5, {"world", "anyone"}}}, "/p/a anyone:5 auth:31",
         "/p/a anyone:5"},
        {"the creator lacks permissions", AclList{{7, {"world", "anyone"}}}, "/p/a anyone:7 auth:31", "/p/a anyone:7"},
    }));
    CAPTURE(c.name);
    Inheriting talk;
    const auto show_parent = [&] { c.parent ? talk.reply(*c.parent) : talk.reply(ErrorCode::kNoAuth); };
    const auto first = talk.create("/p/a");
    for (int i = 0; i < 2; ++i) talk.create("/p/a");
    talk.refuse();
    show_parent();
    CHECK(talk.lines() == Lines{c.identified});
    SECTION("with an identity, which needs one trial") {
        talk.reply();
        CHECK(*first == Errc{});
        talk.lookups();
        show_parent();
        CHECK(talk.lines() == Lines(2, c.identified));
    }
    SECTION("without") {
        talk.reply(ErrorCode::kInvalidAcl);
        talk.lookups();
        show_parent();
        CHECK(talk.lines() == Lines(3, c.anonymous));
        const bool impossible = c.anonymous.ends_with("parent");
        talk.reply(impossible ? ErrorCode::kInvalidAcl : ErrorCode::kOk);
        CHECK(*first == (impossible ? Errc::kNoAuth : Errc{}));
    }
}

TEST_CASE("a create below a missing parent fails in its place of a multi", "[client][inherit]") {
    Inheriting talk;
    const auto multi = talk.ask(talk.make.multi(Multi().create("/a").create("/missing/b"), {}));
    CHECK(talk.refuse() == Lines{"getACL /", "getACL /missing"});
    talk.reply(kOfAnn);
    talk.reply(ErrorCode::kNoNode);
    CHECK(talk.lines() == Lines{"multi, /a ann:31, /missing/b parent"});
    talk.fail_multi({ErrorCode::kOk, ErrorCode::kInvalidAcl});
    std::vector<MultiResult> results;
    CHECK(read_answer(multi->error, multi->body, "", results) == Errc::kNoNode);
    CHECK(failed_operation(results) == 1);
}

TEST_CASE("a request that its parent's ACL makes too large fails, and keeps the connection", "[client][inherit]") {
    Inheriting talk({.request_bytes_max = 100});
    const auto create = talk.create("/p/a");
    talk.refuse();
    talk.reply(AclList{{31, {"sasl", std::string(100, 'n')}}});
    CHECK(talk.lines() == Lines{"/p/a parent"});
    talk.reply(ErrorCode::kInvalidAcl);
    CHECK(*create == Errc::kRequestTooLarge);
}

TEST_CASE("when a new leader refuses, no create is sent again after a later request", "[client][inherit]") {
    Inheriting talk;
    talk.create("/a");
    talk.lines();
    talk.reply();
    const auto overtaken = talk.create("/b");
    const auto last = talk.create("/c");
    CHECK(talk.lines() == Lines{"/b parent", "/c parent"});
    talk.reply(ErrorCode::kInvalidAcl);
    CHECK(*overtaken == Errc::kNotSent);
    talk.reply(ErrorCode::kInvalidAcl);
    CHECK(talk.lookups() == Lines{"getACL /"});
    talk.reply(kOfAnn);
    CHECK(talk.lines() == Lines{"/c ann:31"});
    CHECK(last->waits());
}

TEST_CASE("when a new leader refuses, the reads after a create are sent again behind it", "[client][inherit]") {
    Inheriting talk;
    talk.create("/a");
    talk.lines();
    talk.reply();
    const auto create = talk.create("/b");
    const auto read = talk.ask(talk.make.exists("/b", {}));
    CHECK(talk.lines() == Lines{"/b parent", "other /b"});
    talk.reply(ErrorCode::kInvalidAcl);
    talk.reply(ErrorCode::kNoNode);
    CHECK((create->waits() && read->waits()));
    CHECK(talk.lookups() == Lines{"getACL /"});
    talk.reply(kOfAnn);
    CHECK(talk.lines() == Lines{"/b ann:31", "other /b"});
    talk.reply(ErrorCode::kNodeExists);
    talk.reply(ErrorCode::kNoAuth);
    CHECK((*create == Errc::kNodeExists && *read == Errc::kNoAuth));
}

TEST_CASE("a server that has refused gets another trial later", "[client][inherit]") {
    Inheriting talk;
    talk.create("/a");
    talk.refuse();
    talk.reply(open_acl());
    talk.lines();
    talk.reply();
    talk.now += AclInheritance::kRefusalLifetime;
    talk.create("/b");
    CHECK(talk.lines() == Lines{"/b parent"});
}

TEST_CASE("while requests wait for a lookup", "[client][inherit]") {
    Inheriting talk;
    const auto first = talk.create("/p/a");
    const auto first_number = talk.last;
    const auto second = talk.create("/p/b");
    talk.refuse();
    SECTION("pings do not") {
        talk.protocol.ping(talk.now);
        CHECK(talk.lines() == Lines{"ping"});
    }
    SECTION("one can be cancelled without an effect") {
        talk.protocol.cancel(first_number, Errc::kOperationTimeout);
        CHECK(*first == Errc::kNotSent);
        talk.reply(kOfAnn);
        CHECK(talk.lines() == Lines{"/p/b ann:31"});
    }
    SECTION("they outlast the connection, and the next server gets a trial") {
        talk.disconnect();
        talk.connect();
        CHECK(talk.lines() == Lines{"/p/a parent"});
        CHECK(second->waits());
    }
    SECTION("the session can be closed") {
        talk.protocol.close(nullptr, talk.now);
        CHECK(*second == Errc::kClosed);
        CHECK(ops_of(talk.hear()) == std::vector{wire::OpCode::kCloseSession});
    }
    SECTION("a malformed reply ends the connection") {
        talk.answer(AclInheritance::kXid, ErrorCode::kOk, "x");
        CHECK(talk.protocol.fault());
    }
}

}  // namespace
}  // namespace zabd::client::tests
