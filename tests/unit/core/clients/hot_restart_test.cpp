// A core goes on with the clients of another one that had the same state.
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"
#include "znode/acl_rules.hpp"

namespace zabd::core::test {
namespace {

using wire::OpCode;

ClientInherited taken(Server& server, const Server::Session& session) {
    const auto image = server.core().inspect().image_of(session.connection);
    REQUIRE(image);
    return {session.connection, *image};
}

TEST_CASE("clients go on at another process with their sessions, identities and watches", "[core][takeover]") {
    Server old;
    const auto ann = old.connect(), ben = old.connect();
    old.ask(ann, -4, OpCode::kAuth, wire::AuthRequest{0, "digest", "ann:secret"});
    REQUIRE(old.next(ann).header.error == wire::ErrorCode::kOk);
    REQUIRE(old.create(ann, "/x") == wire::ErrorCode::kOk);
    REQUIRE(old.create(ben, "/mine", wire::CreateMode::kEphemeral) == wire::ErrorCode::kOk);
    old.ask(ann, 3, OpCode::kGetData, wire::ReadRequest{"/x", true});
    (void)old.next(ann);

    Server next(old, old.now(), {}, {taken(old, ann), taken(old, ben)});
    CHECK(next.core().inspect().status().connections == 2);
    CHECK(next.core().inspect().image_of(ann.connection)->identities.size() == 2);
    CHECK(next.create(ben, "/y") == wire::ErrorCode::kOk);
    CHECK(next.pending(ann) == 0);
    next.ask(ben, 5, OpCode::kSetData, wire::SetDataRequest{"/x", "new", -1});
    REQUIRE(next.pending(ann) == 1);
    CHECK(next.next(ann).is_event());
    CHECK(next.data_of(ann, "/mine"));
    next.ask(ben, 6, OpCode::kCloseSession);
    CHECK_FALSE(next.data_of(ann, "/mine"));
}

TEST_CASE("a key rotation disconnects only the clients that have keyed passwords", "[core][takeover]") {
    Server old;
    const auto ann = old.connect(40'000), ben = old.connect(40'000);
    auto with_zookeeper_password = taken(old, ben);
    with_zookeeper_password.image.keyed_password = false;
    Server next(old, old.now(), {}, {taken(old, ann), with_zookeeper_password});
    next.step(RotateKey{{1, 2, 3}});
    next.advance(Millis(5000));
    CHECK(next.closed(ann));
    CHECK_FALSE(next.closed(ben));
}

TEST_CASE("a client stays super only if the new process's configuration says so", "[core][takeover]") {
    auto options = default_options();
    options.authentication.super_digest = znode::digest_identity("super:new");
    options.authentication.super_users = {"ann"};
    struct Case {
        wire::Id identity;
        bool stays_super;
    };
    const auto c = GENERATE(Case{{"digest", znode::digest_identity("super:new")}, true},
                            Case{{"digest", znode::digest_identity("super:leaked")}, false},
                            Case{{"sasl", "ann"}, true}, Case{{"sasl", "ben"}, false});
    CAPTURE(c.identity.id);
    Server old(options);
    const auto session = old.connect();
    auto client = taken(old, session);
    client.image.identities = {{"super", ""}, c.identity};

    Server next(old, old.now(), {}, {client});
    const auto identities = next.core().inspect().image_of(session.connection)->identities;
    CHECK(identities == (c.stays_super ? client.image.identities : std::vector{c.identity}));
}

TEST_CASE("a client with a request in flight is not handed over", "[core][takeover]") {
    Server server;
    const auto session = server.connect();
    server.set_disk_syncs(false);
    server.ask(session, 1, OpCode::kCreate, Server::create_request("/x"));
    CHECK_FALSE(server.core().inspect().image_of(session.connection));
    server.set_disk_syncs(true);
    CHECK(server.core().inspect().image_of(session.connection));
}

TEST_CASE("a session that has ended meanwhile is not taken up", "[core][takeover]") {
    Server old;
    const auto session = old.connect();
    const auto image = taken(old, session);
    old.ask(session, 1, OpCode::kCloseSession);
    Server next(old, old.now(), {}, {image});
    CHECK(next.closed(session));
}

}  // namespace
}  // namespace zabd::core::test
