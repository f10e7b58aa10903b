#include "admin/team_turns.hpp"

#include "admin/reply.hpp"
#include "tests/catch.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <deque>
#include <string>

namespace zabd::admin {
namespace {

struct TurnTakers final : http::Exchange {
    struct Taker {
        Call call;
        http::Permit turn{};
        unsigned refusal = 0;
    };

    explicit TurnTakers(TeamTurns::Lines lines) : turns(lines) {}

    Taker& enter(const std::string& user) {
        auto& taker = takers.emplace_back();
        taker.call.caller.user = user;
        taker.call.request.exchange = this;
        boost::asio::co_spawn(io, turns.take(taker.call), [&taker](const std::exception_ptr& error, http::Permit turn) {
            taker.turn = std::move(turn);
            try {
                if (error) std::rethrow_exception(error);
            } catch (const RequestFailed& failed) {
                taker.refusal = failed.response.status;
            }
        });
        run_until([left = 100]() mutable { return --left == 0; });
        return taker;
    }

    void run_until(auto done) {
        for (io.restart(); !done();) io.poll_one();
    }

    boost::asio::awaitable<bool> read_more(std::string&, std::uint64_t) override { co_return false; }
    bool hung_up() override { return false; }
    std::shared_ptr<void>& attachment() override { return attached; }
    [[nodiscard]] bool has_responded() const override { return false; }
    void interrupt(const http::Response&) override {}
    [[nodiscard]] bool must_answer() const override { return stops; }
    boost::asio::awaitable<void> wait_until(Clock::time_point) override {
        co_await boost::asio::post(io, boost::asio::use_awaitable);
    }
    void wake() override {}

    bool stops = false;
    std::shared_ptr<void> attached;
    std::deque<Taker> takers;
    TeamTurns turns;
    boost::asio::io_context io;
};

TEST_CASE("teams take turns in order, and none can fill the line", "[admin][tenants]") {
    TurnTakers line(TeamTurns::Lines::kOneForAll);
    auto& first = line.enter("shop");
    auto& other = line.enter("mail");
    for (int more = 1; more < TeamTurns::kPerCallerMax; ++more) CHECK(line.enter("shop").refusal == 0);
    CHECK(line.enter("shop").refusal == 503);
    CHECK(line.enter("mail").refusal == 0);
    CHECK(first.turn);
    CHECK_FALSE(other.turn);

    first.turn.reset();
    line.run_until([&] { return other.turn != nullptr; });
    CHECK_FALSE(line.takers.at(2).turn);

    line.stops = true;
    line.run_until([&] { return line.takers.at(2).refusal == 503; });
}

TEST_CASE("with a line for each caller, only its own requests make it wait", "[admin][tenants]") {
    TurnTakers lines(TeamTurns::Lines::kOnePerCaller);
    CHECK(lines.enter("shop").turn);
    CHECK_FALSE(lines.enter("shop").turn);
    CHECK(lines.enter("mail").turn);
}

}  // namespace
}  // namespace zabd::admin
