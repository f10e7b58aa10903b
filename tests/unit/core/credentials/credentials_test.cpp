// Tokens and certificates at the client port: who gets in, and what a revocation does to those who are in.
#include "tests/unit/core/credentials/records.hpp"
#include "znode/super_password.hpp"

namespace zabd::core::test::tenants {
namespace {

struct Keys : Teams {
    Keys() : Teams(default_options(), "") { must(super, creating_credentials()); }

    Server::Session holder_of(char digit) {
        const auto session = server.connect();
        must(session, token_login(token_of(digit)));
        return session;
    }
    /// Empty: the login succeeds.
    std::string refusal_of(std::string_view token) {
        const auto answer = reply(server.connect(), token_login(token));
        return answer.header.error == ErrorCode::kOk ? "" : std::string(answer.as<std::string_view>());
    }
    Server::Session presenting(const std::string& key, WallTime begins = {}) {
        const auto certificate = znode::PresentedCertificate::of(znode::fingerprint_of(key), "CN=app", begins, {});
        const auto connection = server.open();
        server.step(ClientCertificate{connection, certificate.subject, &certificate});
        wire::ConnectRequest request{};
        request.timeout_ms = 10'000;
        request.password = std::string_view("\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 16);
        server.send_connect(connection, request);
        const auto connected = server.connect_reply(connection);
        return {connection, connected ? connected->session : SessionId::kNone};
    }
    void set_files(const znode::FileTokens& tokens) {
        server.step(FileTokensRead{&tokens});
        server.advance(Millis(1));
    }
};

TEST_CASE("a token is an identity for ACLs, tenants and the audit log, and two can share it", "[core][credentials]") {
    Keys keys;
    auto second = issued('2', "billing");
    keys.must(keys.super, multi_of({storing(issued('1', "billing")), storing(second), storing(issued('3', "mail"))}));
    keys.must(keys.super, creation(znode::kTenantsPath));
    keys.must(keys.super, creation(znode::record_path("billing"), "subtree=/billing\nwrite=token:billing"));
    keys.must(keys.holder_of('1'), creation("/billing"));
    keys.must(keys.holder_of('1'), creation("/own", "", {}, {{wire::kAllPermissions, {"auth", ""}}}));
    for (const auto* path : {"/billing", "/own"}) {
        keys.must(keys.holder_of('2'), reading(path));
        CHECK(keys.error(keys.holder_of('3'), reading(path)) == ErrorCode::kNoAuth);
    }
    keys.must(keys.anonymous, token_login("any:" + token_of('2'), "digest"));
    keys.must(keys.anonymous, reading("/billing"));
}

TEST_CASE("a refused token learns why, and a reader's cannot write", "[core][credentials]") {
    Keys keys;
    auto expiring = issued('2', "bob");
    expiring.expires = WallTime{std::to_underlying(keys.server.now().wall) + 1000};
    for (const auto& credential : {issued('1', "ann", Role::kReader), expiring, revoked(issued('3', "eve"))})
        keys.must(keys.super, storing(credential));
    CHECK(keys.error(keys.holder_of('1'), creation("/open")) == ErrorCode::kNoAuth);
    const auto bob = keys.holder_of('2');
    keys.server.advance(Millis(999));
    CHECK_FALSE(keys.server.closed(bob));
    keys.server.advance(Millis(1));
    CHECK(keys.server.closed(bob));
    CHECK(keys.refusal_of(token_of('2')) == "the token has expired");
    CHECK(keys.refusal_of(token_of('3')) == "the token has been revoked");
    CHECK(keys.refusal_of(token_of('4')) == "the token is unknown");
    CHECK(keys.refusal_of("") == "the token is unknown");
}

TEST_CASE("K-01: a revoked holder is told at once, cannot come back, and loses its lock after its timeout",
          "[core][credentials]") {
    Keys keys;
    keys.must(keys.super, multi_of({storing(issued('1', "app")), storing(issued('2', "app"))}));
    const auto leaked = keys.holder_of('1'), other = keys.holder_of('2');
    keys.must(leaked, creation("/lock", "", CreateMode::kEphemeral));
    keys.must(keys.super, changing(revoked(issued('1', "app"))));
    CHECK(keys.server.next(leaked).header.error == ErrorCode::kAuthFailed);
    CHECK(keys.server.closed(leaked));
    for (int second = 1; second < 10; ++second) {
        keys.server.advance(Millis(1000));
        CHECK(keys.server.reattach(leaked).id == SessionId::kNone);
        keys.must(other, reading("/lock"));
    }
    keys.server.advance(Millis(4000));
    CHECK(keys.error(other, reading("/lock")) == ErrorCode::kNoNode);
    keys.server.core().check_invariants();
}

TEST_CASE("K-01: a holder that was away at the revocation cannot keep its lock by trying again",
          "[core][credentials]") {
    Keys keys;
    keys.must(keys.super, storing(issued('1', "app")));
    const auto leaked = keys.holder_of('1');
    keys.must(leaked, creation("/lock", "", CreateMode::kEphemeral));
    keys.server.step(ClientClosed{leaked.connection});
    keys.must(keys.super, changing(revoked(issued('1', "app"))));
    CHECK(keys.error(keys.server.reattach(leaked), token_login(token_of('1'))) == ErrorCode::kAuthFailed);
    keys.server.advance(Millis(1));
    CHECK(keys.server.reattach(leaked).id == SessionId::kNone);
}

TEST_CASE("a recorded password of the super user is no token", "[core][credentials]") {
    Keys keys;
    keys.must(
        keys.super,
        storing({.fingerprint = znode::fingerprint_of_login("super:next"), .name = "super", .role = Role::kOperator}));
    keys.must(keys.anonymous, token_login("super:next", "digest"));
    keys.must(keys.anonymous, reading(znode::kCredentialsPath));
    for (const auto* token : {"super:next", "\nsuper:next"}) CHECK(keys.refusal_of(token) == "the token is unknown");
}

TEST_CASE("a token of a file passes the same check", "[core][credentials]") {
    Keys keys;
    const znode::FileToken file{znode::fingerprint_of("from-a-file"), Role::kApplication};
    keys.set_files({file});
    keys.must(keys.anonymous, token_login("from-a-file\n"));
    if (GENERATE(true, false)) {
        keys.set_files({});
    } else {
        keys.must(keys.super,
                  storing(revoked({.kind = Credential::Kind::kFileToken, .fingerprint = file.fingerprint})));
    }
    CHECK(keys.server.closed(keys.anonymous));
    CHECK_FALSE(keys.refusal_of("from-a-file").empty());
}

TEST_CASE("a certificate is revoked by its key, or by its subject up to a time", "[core][credentials]") {
    Keys keys;
    const auto first = keys.presenting("first"), second = keys.presenting("second");
    const auto of_key = [](std::string_view key) {
        return Credential{
            .kind = Credential::Kind::kCertificate, .fingerprint = znode::fingerprint_of(key), .name = "CN=app"};
    };
    keys.must(keys.super, storing(revoked(of_key("first"))));
    CHECK(keys.server.closed(first));
    CHECK(keys.server.closed(keys.presenting("first", WallTime{9000})));
    CHECK_FALSE(keys.server.closed(second));

    keys.must(keys.super, storing(of_key("second")));
    keys.must(keys.super, storing(revoked({.kind = Credential::Kind::kSubject,
                                           .fingerprint = znode::fingerprint_of_subject("CN=app"),
                                           .name = "CN=app"})));
    CHECK(keys.server.closed(second));
    CHECK(keys.server.closed(keys.presenting("backdated", WallTime{4000})));
    CHECK_FALSE(keys.server.closed(keys.presenting("later", WallTime{6000})));
    keys.must(keys.super, storing(of_key("backdated")));
    CHECK_FALSE(keys.server.closed(keys.presenting("backdated", WallTime{4000})));
}

TEST_CASE("only operators change credentials, and nobody takes a revocation back", "[core][credentials]") {
    Keys keys;
    const auto ann = issued('1', "ann", Role::kOperator), eve = issued('2', "eve");
    const Credential key{
        .kind = Credential::Kind::kCertificate, .fingerprint = znode::fingerprint_of("key"), .revoked = WallTime{1}};
    keys.must(keys.super, storing(ann));
    const auto as_ann = keys.holder_of('1');
    keys.must(as_ann, multi_of({storing(eve), storing(key)}));
    const auto as_eve = keys.holder_of('2');
    for (const auto& request :
         {storing(issued('3', "root", Role::kOperator)), reading(znode::credential_path(ann.fingerprint)),
          deletion(znode::credential_path(key.fingerprint)), changing(revoked(ann))})
        CHECK(keys.error(as_eve, request) == ErrorCode::kNoAuth);

    CHECK(keys.error(as_ann, deletion(znode::credential_path(eve.fingerprint))) == ErrorCode::kBadArguments);
    CHECK(keys.error(as_ann, changing(issued('2', "eve", Role::kOperator))) == ErrorCode::kBadArguments);
    keys.must(as_ann, changing(revoked(eve)));
    for (const auto& request :
         {changing(eve), deletion(znode::credential_path(key.fingerprint)), storing(issued('3', "eve", Role::kReader)),
          storing(issued('3', "operator")), storing(issued('3', "open"), znode::open_list()),
          asked(OpCode::kSetAcl, wire::SetAclRequest{znode::credential_path(key.fingerprint), znode::open_list()})})
        CHECK(keys.error(as_ann, request) == ErrorCode::kBadArguments);
    keys.must(as_ann, deletion(znode::credential_path(eve.fingerprint)));
    keys.server.core().check_invariants();
}

TEST_CASE("K-02: the last operator's token stays, also if two revoke each other at once", "[core][credentials]") {
    Keys keys;
    const auto ann = issued('1', "ann", Role::kOperator), bob = issued('2', "bob", Role::kOperator);
    keys.must(keys.super, multi_of({storing(ann), storing(bob)}));
    CHECK(keys.error(keys.super, multi_of({changing(revoked(ann)), changing(revoked(bob))})) ==
          ErrorCode::kBadArguments);
    keys.server.set_disk_syncs(false);
    for (const auto& each : {ann, bob}) keys.send(keys.super, changing(revoked(each)));
    keys.server.set_disk_syncs(true);
    keys.server.advance(Millis(1));
    CHECK(keys.server.next(keys.super).header.error == ErrorCode::kOk);
    CHECK(keys.server.next(keys.super).header.error == ErrorCode::kBadArguments);
    keys.set_files({{znode::fingerprint_of("from-a-file"), Role::kOperator}});
    keys.must(keys.super, changing(revoked(bob)));
}

TEST_CASE("K-03: a record that an older leader has let a client store is no credential", "[core][credentials]") {
    znode::State state;
    znode::Changes changes;
    const auto forged = issued('1', "eve", Role::kOperator);
    std::uint64_t zxid = 0;
    for (const auto& [path, creations] : {std::pair(std::string(znode::kCredentialsPath), 1),
                                          std::pair(znode::credential_path(forged.fingerprint), 1)}) {
        const auto before = state.tree.find(znode::parent_path(path))->creations();
        const auto txn =
            wire::encoded(wire::CreateTxn{path, text_of(forged), znode::open_list(), false, before + creations});
        REQUIRE(znode::apply({.zxid = Zxid{++zxid}, .type = OpCode::kCreate}, txn, state, changes));
    }
    CHECK(state.credentials.table().size() == 0);
    state.check_invariants();
}

TEST_CASE("a hot restart keeps a connection's token revocable", "[core][credentials]") {
    Keys keys;
    keys.must(keys.super, storing(issued('1', "ann", Role::kReader)));
    const auto ann = keys.holder_of('1');
    const auto image = keys.server.core().inspect().image_of(ann.connection);
    REQUIRE(image);
    const Server::Session inherited{ConnectionId{900}, ann.id};
    Server next(keys.server, keys.server.now(), {}, {{inherited.connection, *image}});
    CHECK(next.create(inherited, "/a") == ErrorCode::kNoAuth);
    const auto super = next.connect();
    for (const auto& request :
         {token_login("super:secret", "digest"), changing(revoked(issued('1', "ann", Role::kReader)))})
        next.send(super.connection, wire::encoded(wire::RequestHeader{1, request.op}) + request.body);
    CHECK(next.closed(inherited));
}

}  // namespace
}  // namespace zabd::core::test::tenants
