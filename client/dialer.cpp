#include "client/dialer.hpp"

#include "base/assert.hpp"
#include "client/as_value.hpp"

#include <boost/asio/connect.hpp>

#include <algorithm>
#include <future>
#include <utility>
#include <vector>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::asio::ip::tcp;
using boost::system::error_code;

constexpr Millis kLoginPoll{2};

}  // namespace

Dialer::Dialer(const asio::any_io_executor& executor, const Options& options, const Protocol& protocol,
               ConnectionReport& report)
    : options_(options),
      protocol_(protocol),
      report_(report),
      channel_(executor),
      resolver_(executor),
      timer_(executor) {}

asio::awaitable<std::optional<Login>> Dialer::dial(Host host, std::size_t round, std::shared_ptr<void> owner) {
    ZABD_ASSERT(!up_);
    auto login = co_await prepare_login(host);
    if (!login) co_return std::nullopt;
    const bool connected = co_await connect(host, round, owner);
    if (!connected || protocol_.over()) co_return std::nullopt;
    up_ = true;
    report_.connected(host);
    co_return login;
}

asio::awaitable<void> Dialer::pause(Millis duration) {
    timer_.expires_after(duration);
    co_await timer_.async_wait(kAsValue);
}

void Dialer::hang_up() {
    up_ = false;
    channel_.close();
    resolver_.cancel();
    timer_.cancel();
}

/// Polls, because the thread may outlive the executor and so cannot post to it.
asio::awaitable<std::optional<Login>> Dialer::prepare_login(const Host& host) {
    if (!options_.sasl) co_return Login();
    auto begun = begin_login(*options_.sasl, host.name);
    while (!protocol_.over() && begun.wait_for(Millis(0)) != std::future_status::ready) co_await pause(kLoginPoll);
    if (protocol_.over()) co_return std::nullopt;
    auto login = begun.get();
    if (login) co_return std::move(*login);
    report_failure(host, "SASL: " + login.error().where);
    co_return std::nullopt;
}

asio::awaitable<bool> Dialer::connect(const Host& host, std::size_t round, const std::shared_ptr<void>& owner) {
    const auto [unresolved, addresses] =
        co_await resolver_.async_resolve(host.name, std::to_string(host.port), kAsValue);
    if (unresolved) report_failure(host, unresolved.message());
    if (unresolved || protocol_.over()) co_return false;
    // If the first of several addresses does not reply, the attempt times out there. So each round starts with another
    // address.
    std::vector<tcp::endpoint> endpoints(addresses.begin(), addresses.end());
    if (endpoints.empty()) co_return false;
    const auto first = round % endpoints.size();
    std::ranges::rotate(endpoints, endpoints.begin() + static_cast<std::ptrdiff_t>(first));
    start_timeout(owner);  // not earlier: name resolution cannot be cancelled, and may take longer
    const auto [error, endpoint] = co_await asio::async_connect(channel_.socket(), endpoints, kAsValue);
    if (error || !channel_.socket().is_open()) {
        report_failure(host, error && error != asio::error::operation_aborted ? error.message() : "timed out");
        co_return false;
    }
    error_code ignored;
    channel_.socket().set_option(tcp::no_delay(true), ignored);
    channel_.socket().non_blocking(true, ignored);
    if (options_.tls) {
        const auto encrypted = co_await channel_.encrypt(*options_.tls, host.name);
        if (!encrypted) {
            channel_.close();
            report_failure(host, "TLS: " + encrypted.error().where);
            co_return false;
        }
    }
    co_return true;
}

void Dialer::start_timeout(const std::shared_ptr<void>& owner) {
    timer_.expires_after(options_.connect_timeout);
    timer_.async_wait([this, owner](const error_code& cancelled) {
        if (!cancelled && !up_) channel_.close();
    });
}

void Dialer::report_failure(const Host& host, const std::string& why) {
    if (!protocol_.over()) report_.unreachable(host, why);
}

}  // namespace zabd::client
