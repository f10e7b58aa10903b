#include "core/tenant_txns.hpp"
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"
#include "zab/configuration.hpp"
#include "zab/quorum_peer.hpp"
#include "znode/tenant.hpp"

namespace zabd::core::test {
namespace {

/// Three members, whose clients may log in as the super user.
struct SharedEnsemble {
    static constexpr std::string_view kRecord = "/zookeeper/zabd_tenants/a";
    using Number = Ensemble::Number;

    explicit SharedEnsemble(Number old = 0, const std::function<void(Options&)>& adjust = {})
        : ensemble(3, default_options(), [&](Options& options) {
              options.authentication.super_digest = "super:eXJov8znpQ4dl1Mi6FnyKh1mSgw=";
              options.zab.enforces_tenants = static_cast<Number>(options.zab.self) != old;
              if (adjust) adjust(options);
          }) {
        REQUIRE(ensemble.elect());
        ensemble.pass(Millis(1500));  // for the reports
    }

    Server::Session log_in(Number n) {
        const auto session = ensemble[n].connect();
        ensemble[n].ask(session, -4, wire::OpCode::kAuth, wire::AuthRequest{0, "digest", "super:x"});
        REQUIRE(ensemble[n].next_reply(session).header.error == wire::ErrorCode::kOk);
        return session;
    }
    Server::Session prepare(Number n) {
        const auto session = log_in(n);
        ensemble[n].create(session, znode::kTenantsPath);
        return session;
    }
    void ask_to_add(Number n, const Server::Session& session) {
        ensemble[n].ask(session, 5, wire::OpCode::kCreate, Server::create_request(kRecord, {}, "subtree=/a"));
    }
    wire::ErrorCode add(Number n) { return ensemble[n].create(prepare(n), kRecord, {}, "subtree=/a"); }
    void remove(Number n) {
        const auto session = log_in(n);
        ensemble[n].ask(session, 6, wire::OpCode::kDelete, wire::VersionedRequest{kRecord});
        REQUIRE(ensemble[n].next_reply(session).header.error == wire::ErrorCode::kOk);
        ensemble.pass(Millis(100));
    }
    /// As the operator must, it empties a directory that 0.6.0 refuses.
    void downgrade(Number n) {
        ensemble.restart(n, [](Options& options) { options.zab.enforces_tenants = false; }, marked(n));
    }
    void upgrade(Number n) {
        ensemble.restart(n, [](Options& options) { options.zab.enforces_tenants = true; });
    }
    bool marked(Number n) { return ensemble[n].hard_state().has_tenants; }
    std::size_t tenants(Number n) { return ensemble[n].core().inspect().tenants().size(); }
    std::string objection(Number n) { return ensemble[n].core().inspect().zab().why_no_tenants(true); }
    bool stays_out(Number n) {
        return !ensemble.await([&] { return ensemble.serves(n); }, Millis(8000));
    }

    Ensemble ensemble;
};

}  // namespace

TEST_CASE("the first tenant is refused beside an old member, whichever member is asked", "[core][tenant_members]") {
    const auto old = GENERATE(1, 3);  // a follower, and the leader
    SharedEnsemble test(old);
    REQUIRE(test.ensemble.leader() == 3);
    for (const auto n : {1, 2, 3}) {
        if (n == old) continue;
        CHECK(test.objection(n).starts_with("server=" + std::to_string(old) + " runs ZooKeeper or zabd 0.6"));
        CHECK(test.add(n) == wire::ErrorCode::kBadArguments);
    }
    test.ensemble.isolate(old);
    REQUIRE(test.ensemble.elect());
    CHECK(test.add(2) == wire::ErrorCode::kBadArguments);
    test.upgrade(old);
    REQUIRE(test.ensemble.elect());
    CHECK(test.add(2) == wire::ErrorCode::kOk);
}

TEST_CASE("a member that is down blocks no tenant if it has announced them, even before a restart",
          "[core][tenant_members]") {
    SharedEnsemble test;
    test.ensemble.isolate(1);
    for (const auto n : {2, 3}) test.ensemble.restart(n);
    REQUIRE(test.ensemble.elect());
    CHECK(test.objection(test.ensemble.follower()) == "");
    CHECK(test.add(2) == wire::ErrorCode::kOk);
}

TEST_CASE("a member that was never there blocks the first tenant, but not the founding", "[core][tenant_members]") {
    const bool founds = GENERATE(false, true);
    SharedEnsemble test(0, [&](Options& options) {
        options.zab.membership = zab::Membership(options.zab.membership.voters(), {ServerId{4}});
        if (founds) options.first_tenants = {"a"};
    });
    CHECK(test.tenants(1) == (founds ? 1 : 0));
    CHECK(test.objection(3).starts_with("server=4 has not announced"));
    if (!founds) CHECK(test.add(1) == wire::ErrorCode::kBadArguments);
}

TEST_CASE("Z-98: an old member gets no data while there are tenants, and joins after the last one",
          "[core][tenant_members]") {
    const auto old = GENERATE(1, 3);
    const bool missed_it = GENERATE(false, true);
    SharedEnsemble test;
    auto& ensemble = test.ensemble;
    if (missed_it) ensemble.isolate(old);
    REQUIRE(ensemble.elect());
    REQUIRE(test.add(2) == wire::ErrorCode::kOk);
    CHECK(test.marked(old) == !missed_it);
    test.downgrade(old);
    const auto logged = ensemble[old].log().size();
    for (const auto n : {1, 2, 3})
        if (n != old) ensemble.restart(n);
    CHECK(test.stays_out(old));
    CHECK(ensemble[old].log().size() == logged);
    REQUIRE(ensemble.leader() != 0);
    const auto health = ensemble[ensemble.leader()].core().inspect().health(true);
    REQUIRE(health.warning(wire::WarningKind::kMembers) != nullptr);
    CHECK(
        health.warning(wire::WarningKind::kMembers)->text.starts_with("server=" + std::to_string(old) + " is refused"));

    test.remove(2);
    CHECK_FALSE(test.marked(2));
    CHECK(ensemble.elect());
}

TEST_CASE("a record waits for the mark, and keeps an old member out while it is in flight", "[core][tenant_members]") {
    SharedEnsemble test;
    auto& ensemble = test.ensemble;
    const auto session = test.prepare(3);
    ensemble.isolate(1);
    ensemble[2].set_disk_syncs(false);
    const auto logged = ensemble[2].log().size();
    test.ask_to_add(3, session);
    CHECK(test.marked(2));
    CHECK(ensemble[2].log().size() == logged);
    test.downgrade(1);
    CHECK_FALSE(ensemble.await([&] { return ensemble.serves(1); }, Millis(600)));
    CHECK(test.tenants(3) == 0);
    ensemble[2].set_disk_syncs(true);
    CHECK(test.tenants(3) == 1);
    CHECK(test.stays_out(1));
}

TEST_CASE("a record that never commits keeps its member from an old leader only", "[core][tenant_members]") {
    SharedEnsemble test;
    auto& ensemble = test.ensemble;
    const auto session = test.prepare(3);
    for (const auto n : {1, 2}) ensemble.delay(3, n, true);
    test.ask_to_add(3, session);
    ensemble.isolate(3);
    for (const auto n : {1, 2}) ensemble.delay(3, n, false);
    REQUIRE(test.marked(3));
    test.downgrade(2);
    REQUIRE(ensemble.await([&] { return ensemble.leader() == 2 && ensemble.serves(1); }));
    REQUIRE(ensemble[2].create(ensemble[2].connect(), "/newer") == wire::ErrorCode::kOk);
    ensemble.restart(3);
    CHECK(test.stays_out(3));
    CHECK(ensemble[3].core().inspect().zab().why_not_serving().contains("server=2 is refused"));

    ensemble.isolate(2);
    REQUIRE(ensemble.await([&] { return ensemble.serves(3) && !test.marked(3); }));
    CHECK(test.tenants(3) == 0);
    ensemble.rejoin(2);
    CHECK(ensemble.elect());
}

TEST_CASE("members leave an old leader that stores a record, although its log is the newest",
          "[core][tenant_members]") {
    SharedEnsemble test(3);
    auto& ensemble = test.ensemble;
    const auto session = test.prepare(3);
    test.ask_to_add(3, session);
    test.ask_to_add(3, session);
    REQUIRE(ensemble.await([&] { return ensemble.serves(1) && ensemble.serves(2) && ensemble.leader() == 2; }));
    CHECK(test.tenants(1) == 1);
    CHECK(test.tenants(3) == 0);
    CHECK(test.stays_out(3));
}

TEST_CASE("a snapshot brings the tenants and the mark", "[core][tenant_members]") {
    SharedEnsemble test;
    auto& ensemble = test.ensemble;
    REQUIRE(test.add(3) == wire::ErrorCode::kOk);
    ensemble[3].step(FlushImages{});
    ensemble.restart(1, [](Options&) {}, true);
    REQUIRE(ensemble.await([&] { return test.tenants(1) == 1; }));
    CHECK(ensemble[3].core().inspect().status().counters.syncs_snapshot == 1);
    CHECK(test.marked(1));
}

TEST_CASE("a reconfig that adds an old server is refused while there are tenants", "[core][tenant_members]") {
    SharedEnsemble test(0, [](Options& options) {
        options.zab.reconfig_enabled = true;
        options.zab.config_text =
            zab::Configuration::parse("server.1=h1:1:2;3\nserver.2=h2:1:2;3\nserver.3=h3:1:2;3").value().text;
    });
    auto& leader = test.ensemble[test.ensemble.leader()];
    REQUIRE(test.add(2) == wire::ErrorCode::kOk);
    leader.step(ElectionFrame{ServerId{4}, wire::encoded_notification({})});  // as ZooKeeper sends it
    const auto session = test.log_in(test.ensemble.leader());
    const auto add_server = [&] {
        leader.ask(session, 9, wire::OpCode::kReconfig, wire::ReconfigRequest{"server.4=h4:1:2:observer;3", {}, {}});
        return leader.next_reply(session).header.error;
    };
    CHECK(add_server() == wire::ErrorCode::kBadArguments);
    CHECK(leader.count(Event::Kind::kReconfigRefused, "server=4 is refused") == 1);
    test.remove(2);
    CHECK(add_server() == wire::ErrorCode::kOk);
}

TEST_CASE("only the creation of a record adds a tenant, and any bytes may be asked", "[core][tenant_members]") {
    using enum wire::OpCode;
    const auto [path, type, adds] = GENERATE(table<std::string, wire::OpCode, bool>({
        {"/zookeeper/zabd_tenants/a", kCreate, true},
        {"/zookeeper/zabd_tenants/a", kCreate2, true},
        {"/zookeeper/zabd_tenants/a", kCreateContainer, true},
        {"/zookeeper/zabd_tenants/a", kSetData, false},
        {"/zookeeper/zabd_tenants/a/b", kCreate, false},
        {"/zookeeper/zabd_tenants", kCreate, false},
    }));
    const auto body = wire::encoded(wire::CreateTxn{.path = path, .data = "", .acl = {}});
    const auto other = wire::encoded(wire::DeleteTxn{"/x"});
    const auto multi = wire::encoded(wire::TxnHeader{.zxid = {}, .type = kMulti}) +
                       wire::encoded(wire::MultiTxn{{{kDelete, other}, {type, body}}});
    CHECK(adds_tenant(wire::encoded(wire::TxnHeader{.zxid = {}, .type = type}) + body) == adds);
    CHECK(adds_tenant(multi) == adds);
    for (std::size_t size = 0; size < multi.size(); ++size) CHECK_FALSE(adds_tenant(multi.substr(0, size)));
}

}  // namespace zabd::core::test
