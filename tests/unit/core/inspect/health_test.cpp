// The health record says that writes fail just when they do.
#include "tests/catch.hpp"
#include "tests/unit/core/ensemble.hpp"

#include <string>

namespace zabd::core::test {
namespace {

std::string refusal_name(Server& server) {
    const auto refusal = server.core().inspect().health().refusal;
    return refusal ? std::string(wire::kind_name(refusal->kind)) : "none";
}

TEST_CASE("the health record follows the room in the log", "[core][health]") {
    Server server;
    const auto session = server.connect();
    server.set_log_space(200 << 10);
    CHECK(refusal_name(server) == "disk");
    CHECK(server.create(session, "/a") == wire::ErrorCode::kSystemError);
    server.set_log_space(20 << 20);
    CHECK(refusal_name(server) == "none");
    CHECK(server.create(session, "/a") == wire::ErrorCode::kOk);
}

TEST_CASE("the health record warns of memory before it refuses", "[core][health]") {
    auto options = default_options();
    options.state_bytes_max = GENERATE(range(100'000U, 101'400U, 200U));
    Server server(options);
    const auto session = server.connect();
    bool warned = false;
    for (int n = 0; refusal_name(server) == "none"; ++n) {
        warned = server.core().inspect().health().warning(wire::WarningKind::kMemory) != nullptr;
        REQUIRE(server.create(session, "/" + std::to_string(n), {}, std::string(1024, 'x')) == wire::ErrorCode::kOk);
        server.advance(Millis(100));
    }
    CHECK(warned);
    CHECK(refusal_name(server) == "memory");
    CHECK(server.create(session, "/" + std::string(64, 'n'), {}, std::string(1024, 'x')) ==
          wire::ErrorCode::kSystemError);
}

TEST_CASE("a hung disk shows in the health record once a write has waited for it", "[core][health]") {
    Server server;
    const auto wait = [&](int seconds) {
        for (int tick = 0; tick < 10 * seconds; ++tick) server.advance(Millis(100));
    };
    wait(10);
    const auto session = server.connect();
    server.set_disk_syncs(false);
    server.ask(session, 1, wire::OpCode::kCreate, Server::create_request("/a"));
    wait(4);
    CHECK(refusal_name(server) == "none");
    wait(2);
    CHECK(refusal_name(server) == "stalled");
    server.set_disk_syncs(true);
    wait(1);
    CHECK(refusal_name(server) == "none");
}

TEST_CASE("full disks of followers show as soon as a write waits for them", "[core][health]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    auto& leader = ensemble[ensemble.leader()];
    const auto session = leader.connect();
    const auto after_filling = [&](Ensemble::Number follower) {
        ensemble[follower].step(DiskFull{true});
        ensemble[follower].set_disk_syncs(false);
        leader.ask(session, follower, wire::OpCode::kCreate, Server::create_request("/a"));
        ensemble.pass(Millis(400));
        return refusal_name(leader);
    };
    const auto first = ensemble.follower(), second = ensemble.follower(first);
    CHECK(after_filling(first) == "none");
    CHECK(after_filling(second) == "stalled");
    CHECK(refusal_name(ensemble[second]) == "stalled");
}

TEST_CASE("a voter is unheard while its election link is blocked", "[core][health]") {
    Ensemble ensemble(3);
    REQUIRE(ensemble.elect());
    const auto one = ensemble.follower(), other = ensemble.follower(one);
    const auto other_id = ensemble[other].core().inspect().health().id;
    const auto unheard_later = [&] {
        return ensemble.pass(Millis(7000)), ensemble[one].core().inspect().health().unheard;
    };
    ensemble[one].step(ElectionLink{other_id, false});  // a link that only breaks is renewed
    ensemble[other].step(ElectionLink{ensemble[one].core().inspect().health().id, false});
    CHECK(unheard_later().empty());
    ensemble.delay(other, one, true);
    CHECK(unheard_later() == std::set{other_id});
    CHECK(wire::parse_health_lines(health_lines(ensemble[one].core().inspect().health()))
              .value()
              .unheard.contains(other_id));
    ensemble.delay(other, one, false);
    CHECK(unheard_later().empty());
}

TEST_CASE("a remote leader stays and advises, unless it has a priority", "[core][health]") {
    auto options = default_options();
    options.zab.priority = GENERATE(as<std::uint8_t>{}, 0, 1);
    Ensemble ensemble(3, options);
    REQUIRE(ensemble.elect());
    const auto leader = ensemble.leader(), one = ensemble.follower(), other = ensemble.follower(one);
    for (int step = 0; step < 60; ++step) {  // the leader's links open once per report, in each direction in turn
        ensemble.pass(Millis(step % 2 == 0 ? 200 : 300));
        for (const auto follower : {one, other})
            for (const bool on : {false, true})
                step % 2 == 0 ? ensemble.delay(leader, follower, on) : ensemble.delay(follower, leader, on);
    }
    REQUIRE(ensemble.leader() == leader);
    const auto record = ensemble[leader].core().inspect().health();
    CHECK(record.round_trips.size() == 2);
    CHECK(record.advice.contains("zabd.leaderPriority") == (options.zab.priority == 0));
    CHECK(record.warnings.empty());
    CHECK(wire::parse_health_lines(health_lines(record)) == record);
    CHECK(ensemble[one].core().inspect().health().advice.empty());
}

}  // namespace
}  // namespace zabd::core::test
