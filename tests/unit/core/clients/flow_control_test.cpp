#include "core/ensemble/member_queues.hpp"
#include "core/ensemble/write_window.hpp"
#include "tests/catch.hpp"
#include "tests/unit/core/server.hpp"

#include <array>
#include <map>

namespace zabd::core::test {
namespace {

using namespace std::chrono_literals;
using wire::OpCode;

/// Two members fill their windows with writes of 10 kB, the second one from 5 s on. One queue drains `per_ms` of them.
/// The first member is `distance_ms` away from it. Returns the writes that each completes in the 20th second.
std::array<int, 2> shares(int per_ms, int pressure_percent, int distance_ms = 0) {
    const Options options;
    std::array windows{WriteWindow(options), WriteWindow(options)};
    std::array latencies{LeastLatency(options), LeastLatency(options)};
    std::multimap<int, std::size_t> queue;  // members, by the arrival of their writes
    std::array<int, 2> done{};
    for (int ms = 0; ms < 20'000; ++ms) {
        for (std::size_t member = 0; member < (ms < 5000 ? 1 : 2); ++member) {
            auto& window = windows.at(member);
            latencies.at(member).set_time(Instant(Millis(ms)));
            window.time_passed(Instant(Millis(ms)), pressure_percent, latencies.at(member).estimate());
            while (window.has_credit()) {
                window.add(10'000);
                latencies.at(member).submitted(window.writes());
                queue.emplace(member == 0 ? ms + distance_ms : ms, member);
            }
        }
        for (int n = 0; n < per_ms && !queue.empty() && queue.begin()->first <= ms; ++n) {
            const auto member = queue.extract(queue.begin()).mapped();
            for (auto& latency : latencies) latency.committed(10'000);
            latencies.at(member).complete_oldest();
            windows.at(member).complete_oldest();
            if (ms >= 19'000) ++done.at(member);
        }
    }
    return done;
}

TEST_CASE("members share the quorum's rate equally, whoever came first and however far they are", "[core][flow]") {
    const int per_ms = GENERATE(1, 30);
    const auto [first, second] = shares(per_ms, 0, GENERATE(0, 100));
    CHECK(first + second == 1000 * per_ms);
    CHECK(second > first * 0.8);
    CHECK(first > second * 0.8);
}

TEST_CASE("pressure slows writes down step by step, and never stops them", "[core][flow]") {
    int before = shares(30, 0)[0];
    for (const int percent : {30, 50, 75, 100}) {
        const int now = shares(30, percent)[0];
        CHECK(now < before);
        CHECK(now > 40);
        before = now;
    }
}

TEST_CASE("a learner that exceeds its window waits at the leader, and delays no other", "[core][flow]") {
    const Options options;
    MemberQueues queues(options);
    const auto forward = [&](LinkId link, OpCode op) {
        queues.add(link);
        queues.push({link, {}, {wire::PacketType::kRequest, {}, wire::encoded_request({SessionId{7}, 1, op, ""})}});
    };
    forward(LinkId{2}, OpCode::kSetData);
    queues.proposed(LinkId{2}, Zxid{1}, options.write_window_bytes);
    CHECK_FALSE(queues.has_next());
    forward(LinkId{3}, OpCode::kSetData);
    CHECK(queues.take_next().link == LinkId{3});
    queues.applied(Zxid{1});
    CHECK(queues.take_next().link == LinkId{2});
}

/// A server whose disk hangs, with a client that has sent far more than the window.
struct Saturated {
    Saturated() {
        server.set_disk_syncs(false);
        for (Xid xid = 1; xid <= 400; ++xid) write(heavy, xid, 10'000);
    }
    void write(const Server::Session& session, Xid xid, std::size_t bytes) {
        server.ask(session, xid, OpCode::kSetData, wire::SetDataRequest{"/", std::string(bytes, 'x'), -1});
    }

    Server server;
    Server::Session heavy = server.connect(4000);
    Server::Session light = server.connect(40'000);
};

TEST_CASE_METHOD(Saturated, "a new session and a small write overtake a backlog", "[core][flow]") {
    write(light, 1, 10);
    const auto newcomer = server.connect();
    CHECK(server.paused(heavy));
    CHECK_FALSE(server.paused(light));
    server.sync_disk();
    CHECK(server.connect_reply(newcomer.connection).value().session != SessionId::kNone);
    server.sync_disk();
    CHECK(server.pending(light) == 1);
    CHECK(server.pending(heavy) < 100);
}

TEST_CASE_METHOD(Saturated, "a session does not age while its client is not read, until the connection ends",
                 "[core][flow]") {
    server.advance(20s);
    CHECK(server.core().inspect().status().sessions_expired == 0);
    server.disconnect(heavy.connection);
    server.advance(6s);
    CHECK(server.core().inspect().status().sessions_expired == 1);
}

TEST_CASE("many clients with small writes leave the shell memory to read a large one", "[core][flow]") {
    auto options = default_options();
    options.in_flight_bytes_max = 4 << 20;
    Server server(options);
    std::array<Server::Session, 64> writers;
    for (auto& writer : writers) writer = server.connect();
    server.set_disk_syncs(false);
    const std::string data(static_cast<std::size_t>(GENERATE(1000, 30'000)), 'x');
    for (const auto& writer : writers)
        for (Xid xid = 1; !server.paused(writer); ++xid)
            server.ask(writer, xid, OpCode::kSetData, wire::SetDataRequest{"/", data, -1});
    CHECK(server.core().inspect().write_bytes() < options.in_flight_bytes_max - (1 << 20));
}

TEST_CASE("a session does not age while the shell has no memory for its frame", "[core][flow]") {
    Server server;
    const auto session = server.connect(4000);
    for (int n = 0; n < 40; ++n) server.advance(250ms), server.step(ClientUnread{session.connection});
    CHECK_FALSE(server.closed(session));
}

TEST_CASE("the time before a start does not age a recovered session", "[core][flow]") {
    auto options = default_options();
    options.zab.tick = 10ms;
    Server before(options);
    (void)before.connect(4000);
    before.advance(1s);
    auto server = Server::recovered_from(before);
    server.advance(4000ms);
    CHECK(server.core().inspect().status().sessions == 1);
    server.advance(10ms);
    CHECK(server.core().inspect().status().sessions == 0);
}

TEST_CASE("a session has as much time left after a pause of the server as before", "[core][flow]") {
    Server server;
    const auto session = server.connect(20'000);
    server.advance(15s);
    server.pause(GENERATE(3s, 60s));
    server.advance(4800ms);
    CHECK_FALSE(server.closed(session));
    server.advance(2200ms);
    CHECK(server.closed(session));
}

}  // namespace
}  // namespace zabd::core::test
