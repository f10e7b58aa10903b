#include "client/connect_race.hpp"

#include "base/assert.hpp"
#include "client/as_value.hpp"

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <exception>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::microseconds kLocalRoundTrip{250};  // within one zone

}  // namespace

ConnectRace::ConnectRace(const asio::any_io_executor& executor, const std::vector<ResolvedHost>& hosts,
                         const Options& options)
    : timeout_(options.connect_timeout), tls_(options.tls.has_value()), changed_(executor) {
    ZABD_ASSERT(!hosts.empty());
    for (const auto& host : hosts) candidates_.emplace_back(executor, host);
}

asio::awaitable<std::optional<NearHost>> ConnectRace::run(Channel& channel) {
    auto& favourite = candidates_.front();
    const std::function finished = [&] { return first_in(Phase::kConnected) || !first_in(Phase::kConnecting); };
    const std::function decided = [&] { return favourite.phase == Phase::kConnected || !first_in(Phase::kConnecting); };

    const auto began = Clock::now();
    start(favourite);
    co_await wait_until(finished, kLocalRoundTrip);
    if (favourite.phase != Phase::kConnected)
        for (auto& candidate : candidates_) start(candidate);
    co_await wait_until(finished, timeout_);
    const auto round_trip = Clock::now() - began;
    if (first_in(Phase::kConnected)) co_await wait_until(decided, kLocalRoundTrip + round_trip / 10);

    std::optional<NearHost> near;
    if (auto* winner = first_in(Phase::kConnected); winner && !stopped_) {
        near = {winner->host, std::chrono::ceil<Millis>(round_trip)};
        channel.adopt(winner->channel);
        winner->phase = Phase::kOut;
    }
    stop();
    co_return near;
}

void ConnectRace::stop() {
    if (std::exchange(stopped_, true)) return;
    changed_.cancel();
    for (auto& candidate : candidates_) {
        // ZooKeeper logs a warning for a connection that ends without a request.
        boost::system::error_code ignored;
        const bool dialled = candidate.phase == Phase::kConnecting || candidate.phase == Phase::kConnected;
        if (dialled && !tls_) candidate.channel.write_some("ruok", ignored);
        candidate.channel.close();
    }
}

asio::awaitable<void> ConnectRace::connect(Candidate& candidate) {
    if (stopped_) co_return;
    const auto error = co_await candidate.channel.connect(std::move(candidate.endpoints));
    candidate.phase = error ? Phase::kOut : Phase::kConnected;
}

void ConnectRace::start(Candidate& candidate) {
    if (candidate.phase != Phase::kWaiting) return;
    candidate.phase = Phase::kConnecting;
    asio::co_spawn(changed_.get_executor(), connect(candidate),
                   [self = shared_from_this()](const std::exception_ptr&) { self->changed_.cancel(); });
}

asio::awaitable<void> ConnectRace::wait_until(const std::function<bool()>& condition, Clock::duration limit) {
    changed_.expires_after(limit);
    while (!stopped_ && !condition()) {
        const auto [woken] = co_await changed_.async_wait(kAsValue);
        if (!woken) break;
    }
}

ConnectRace::Candidate* ConnectRace::first_in(Phase phase) {
    const auto found = std::ranges::find(candidates_, phase, &Candidate::phase);
    return found == candidates_.end() ? nullptr : &*found;
}

}  // namespace zabd::client
