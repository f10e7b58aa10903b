// Opens the client's connections, one at a time: the DNS lookup, the first SASL step, TCP, and the TLS handshake.
//
// Time      Options::connect_timeout applies to the lookup, and again to TCP and TLS together. The SASL step has none.
// Use       hang_up() ends a pause or an attempt early. Once the protocol has terminated, no attempt succeeds and no
//           failure is reported.
// Threads   the client's strand only. One coroutine at a time may use dial() and pause(), which share a timer.
#pragma once

#include "client/background.hpp"
#include "client/connect_race.hpp"
#include "client/connection_report.hpp"
#include "client/hosts.hpp"
#include "client/options.hpp"
#include "client/protocol.hpp"
#include "client/sasl_login.hpp"
#include "client/security.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::client {

class Dialer {
public:
    /// The last three arguments must outlive the object.
    Dialer(const boost::asio::any_io_executor& executor, const Options& options, const Protocol& protocol,
           ConnectionReport& report);

    /// Resolves the names, and returns the servers that they stand for. Later attempts use these answers. In the first
    /// round, a name whose lookup takes long is left out, and dial() looks it up again.
    boost::asio::awaitable<std::vector<Host>> look_up(std::vector<Host> names, std::size_t round);
    /// Opens TCP to one of the nearest of `hosts`, as far as look_up() has returned them. The next dial() must be for
    /// that server, and continues from there.
    boost::asio::awaitable<std::optional<NearHost>> race(std::vector<Host> hosts);
    /// Returns the login to send if the channel is up now; nullopt if the attempt has failed. If the server has several
    /// addresses, `round` selects the first. `owner` keeps this object alive while a timer waits.
    boost::asio::awaitable<std::optional<Login>> dial(Host host, std::size_t round, std::shared_ptr<void> owner);
    boost::asio::awaitable<void> pause(Millis duration);
    void hang_up();

    /// True from a successful dial() until hang_up().
    [[nodiscard]] bool up() const { return up_; }
    /// The server's end of the channel, while that is up. Unspecified with Options::open_socket.
    [[nodiscard]] const boost::asio::ip::tcp::endpoint& peer() const { return peer_; }
    [[nodiscard]] Channel& channel() { return channel_; }

private:
    boost::asio::awaitable<std::optional<Login>> prepare_login(const Host& host);
    boost::asio::awaitable<bool> connect(const Host& host, std::size_t round, const std::shared_ptr<void>& owner);
    boost::asio::awaitable<bool> connect_tcp(const Host& host, std::size_t round, const std::shared_ptr<void>& owner);
    void start_timeout(const std::shared_ptr<void>& owner);
    void report_failure(const Host& host, const std::string& why);

    const Options& options_;
    const Protocol& protocol_;
    ConnectionReport& report_;
    Channel channel_;                    // between attempts it is open only after a race
    std::vector<ResolvedHost> servers_;  // of the last look_up()
    boost::asio::ip::tcp::endpoint peer_;
    std::weak_ptr<ConnectRace> race_;
    boost::asio::steady_timer timer_;
    bool up_ = false;
};

}  // namespace zabd::client
