#include "client/dialer.hpp"

#include "base/assert.hpp"
#include "client/as_value.hpp"

#include <algorithm>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr Millis kLookupPatience{100};

}  // namespace

Dialer::Dialer(const asio::any_io_executor& executor, const Options& options, const Protocol& protocol,
               ConnectionReport& report)
    : options_(options), protocol_(protocol), report_(report), channel_(executor), timer_(executor) {}

asio::awaitable<std::vector<Host>> Dialer::look_up(std::vector<Host> names, std::size_t round) {
    if (options_.open_socket) co_return names;
    const auto timeout = options_.connect_timeout;
    const auto patience = round == 0 ? std::min(kLookupPatience, timeout / 2) : timeout;
    auto lookups = resolve_all(std::move(names), [this] { return protocol_.terminated(); }, timeout, patience);
    const auto answers = co_await std::move(lookups);
    servers_ = servers_of(answers);
    co_return hosts_of(servers_);
}

asio::awaitable<std::optional<NearHost>> Dialer::race(std::vector<Host> hosts) {
    ZABD_ASSERT(!up_);
    std::vector<ResolvedHost> resolved;
    for (const auto& host : hosts) {
        const auto known = std::ranges::find(servers_, host, &ResolvedHost::host);
        if (known != servers_.end() && !known->found.error) resolved.push_back(*known);
    }
    if (resolved.empty()) co_return std::nullopt;
    const auto running = std::make_shared<ConnectRace>(timer_.get_executor(), resolved, options_);
    race_ = running;
    co_return co_await running->run(channel_);
}

asio::awaitable<std::optional<Login>> Dialer::dial(Host host, std::size_t round, std::shared_ptr<void> owner) {
    ZABD_ASSERT(!up_);
    auto login = co_await prepare_login(host);
    bool connected = false;
    if (login) connected = co_await connect(host, round, owner);
    if (!connected || protocol_.terminated()) {
        hang_up();
        co_return std::nullopt;
    }
    up_ = true;
    error_code reset_already;
    if (!options_.open_socket) peer_ = channel_.socket().remote_endpoint(reset_already);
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
    timer_.cancel();
    if (const auto running = race_.lock()) running->stop();
}

asio::awaitable<std::optional<Login>> Dialer::prepare_login(const Host& host) {
    if (!options_.sasl) co_return Login();
    const auto begun = std::make_shared<Result<Login>>();
    auto step = run_in_background([begun, sasl = *options_.sasl, host] { *begun = begin_login(sasl, host.name); },
                                  [this] { return protocol_.terminated(); });
    const bool finished = co_await std::move(step);
    if (!finished) co_return std::nullopt;
    auto& login = *begun;
    if (login) co_return std::move(*login);
    report_failure(host, "SASL: " + login.error().where);
    co_return std::nullopt;
}

asio::awaitable<bool> Dialer::connect(const Host& host, std::size_t round, const std::shared_ptr<void>& owner) {
    if (options_.open_socket) {
        const auto refused = channel_.open(options_.open_socket);
        if (refused) report_failure(host, refused.message());
        co_return !refused;
    }
    if (channel_.socket().is_open()) {
        start_timeout(owner);
    } else {
        const bool connected = co_await connect_tcp(host, round, owner);
        if (!connected) co_return false;
    }
    if (!options_.tls) co_return true;
    const auto encrypted = co_await channel_.encrypt(*options_.tls, host.name);
    if (!encrypted) report_failure(host, "TLS: " + encrypted.error().where);
    co_return encrypted.has_value();
}

asio::awaitable<bool> Dialer::connect_tcp(const Host& host, std::size_t round, const std::shared_ptr<void>& owner) {
    Resolved found;
    if (const auto known = std::ranges::find(servers_, host, &ResolvedHost::host); known != servers_.end()) {
        found = known->found;
    } else {
        auto lookup = resolve(host, [this] { return protocol_.terminated(); }, options_.connect_timeout);
        found = co_await std::move(lookup);
    }
    // If another source follows DNS in nsswitch.conf, an outage looks like a removed name. So once all servers have
    // failed, try the old address. Only a resumed session may: another ensemble at that address would refuse it.
    const bool last_resort = found.error && round > 0 && protocol_.session().id != SessionId::kNone;
    auto& endpoints = last_resort ? found.withdrawn : found.endpoints;
    if (endpoints.empty()) report_failure(host, found.cause);
    if (endpoints.empty() || protocol_.terminated()) co_return false;
    // If the first of several addresses does not reply, the attempt times out there. So each round starts with another
    // address.
    const auto first = round % endpoints.size();
    std::ranges::rotate(endpoints, endpoints.begin() + static_cast<std::ptrdiff_t>(first));
    start_timeout(owner);
    const auto error = co_await channel_.connect(std::move(endpoints));
    if (error) {
        report_failure(host, error == asio::error::operation_aborted ? "timed out" : error.message());
        co_return false;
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
    if (!protocol_.terminated()) report_.unreachable(host, why);
}

}  // namespace zabd::client
