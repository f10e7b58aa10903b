// Finds a near server by connecting to several at once. The winner's connection is kept, so that costs no round trip.
//
// - Servers are equally near if their TCP handshakes differ by less than a tenth, plus up to 0.5 ms. Among those the
//   first in the given order wins. So clients that shuffle their servers spread evenly.
// - The first server has a head start. If it is as near as a server can be, the others see no connection.
//
// Source    After Happy Eyeballs (RFC 8305).
// Use       Make it with make_shared, and run it once.
// Threads   the client's strand only.
#pragma once

#include "client/background.hpp"
#include "client/hosts.hpp"
#include "client/options.hpp"
#include "client/security.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::client {

struct NearHost {
    Host host;
    Millis round_trip;
};

class ConnectRace : public std::enable_shared_from_this<ConnectRace> {
public:
    /// `hosts` is not empty.
    ConnectRace(const boost::asio::any_io_executor& executor, const std::vector<ResolvedHost>& hosts,
                const Options& options);

    /// Moves the winner's connection into `channel`. nullopt: no server has accepted within Options::connect_timeout.
    boost::asio::awaitable<std::optional<NearHost>> run(Channel& channel);
    /// Ends the race at once, and closes its connections.
    void stop();

private:
    using Clock = std::chrono::steady_clock;
    enum class Phase : std::uint8_t { kWaiting, kConnecting, kConnected, kOut };
    struct Candidate {
        Candidate(const boost::asio::any_io_executor& executor, const ResolvedHost& given)
            : host(given.host), channel(executor), endpoints(given.found.endpoints) {}

        Host host;
        Channel channel;
        std::vector<boost::asio::ip::tcp::endpoint> endpoints;
        Phase phase = Phase::kWaiting;
    };

    boost::asio::awaitable<void> connect(Candidate& candidate);
    void start(Candidate& candidate);
    boost::asio::awaitable<void> wait_until(const std::function<bool()>& condition, Clock::duration limit);
    [[nodiscard]] Candidate* first_in(Phase phase);

    std::deque<Candidate> candidates_;
    const Millis timeout_;
    const bool tls_;
    boost::asio::steady_timer changed_;  // cancelled when a candidate's phase changes
    bool stopped_ = false;
};

}  // namespace zabd::client
