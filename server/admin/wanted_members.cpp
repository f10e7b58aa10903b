#include "server/admin/wanted_members.hpp"

#include "client/as_value.hpp"
#include "client/background.hpp"
#include "core/inspect/inspect.hpp"
#include "ops/scaling/membership_change.hpp"
#include "server/admin/ask.hpp"
#include "server/admin/caller_sessions.hpp"
#include "server/admin/client_endpoints.hpp"
#include "server/admin/reply.hpp"
#include "server/config/dynamic_files.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>

#include <memory>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

constexpr Millis kWantedMembersInterval{1000};
constexpr Millis kJoinerTimeout{5000};  // short, because the file is not read meanwhile

/// It also has an identity of each scheme that the server demands of its clients.
Caller server_itself(const server::Config& config) {
    constexpr const char* kName = "zabd.wantedMembersFile";
    Caller caller;
    caller.address = "127.0.0.1";
    caller.identities = {{"ip", caller.address}, {"super", kName}};
    for (const auto& scheme : config.core.authentication.enforced_schemes) caller.identities.push_back({scheme, kName});
    return caller;
}

}  // namespace

WantedMembers::WantedMembers(Services& services) : services_(services), timer_(services.io) {}

void WantedMembers::start() {
    if (is_configured()) asio::co_spawn(timer_.get_executor(), run(), asio::detached);
}

void WantedMembers::stop() {
    stopped_ = true;
    timer_.cancel();
}

asio::awaitable<void> WantedMembers::run() {
    std::optional<wire::EnsembleLines> previous;
    while (!stopped_) {
        const auto wanted = co_await read();
        bool changed = false;
        if (wanted && wanted != previous) logged_.clear();
        if (wanted && wanted == previous) changed = co_await approach(*wanted);
        previous = wanted;
        if (changed || stopped_) continue;
        timer_.expires_after(kWantedMembersInterval);
        co_await timer_.async_wait(client::kAsValue);
    }
}

asio::awaitable<std::optional<wire::EnsembleLines>> WantedMembers::read() {
    auto query = [](server::QueryContext& context) { return context.core().inspect().status(); };
    const auto status = co_await ask(services_.queries, query);
    if (!status.serving || status.leader != services_.config.ensemble->self) co_return std::nullopt;

    const auto lines = std::make_shared<Result<wire::EnsembleLines>>();
    auto reading = client::run_in_background(
        [lines, file = services_.config.wanted_members_file] { *lines = server::read_wanted_members(file); },
        [this] { return stopped_; });
    const bool finished = co_await std::move(reading);
    if (!finished) co_return std::nullopt;
    if (*lines) co_return std::move(**lines);
    warn_once(lines->error().where);
    co_return std::nullopt;
}

asio::awaitable<bool> WantedMembers::approach(const wire::EnsembleLines& wanted) {
    const auto members = wire::readable_server_lines(services_.config.ensemble->config_text);
    const auto changes = ops::scaling::changes_towards(members, wanted);
    for (const auto& change : changes) {
        const bool applied = co_await apply(change);
        if (applied || stopped_) co_return applied;
    }
    co_return false;
}

asio::awaitable<bool> WantedMembers::apply(const ops::scaling::MemberChange& change) {
    const auto& config = services_.config;
    const auto name = wire::server_key(change.add ? change.add->id : change.remove.value());
    const auto refusal = (change.add ? "cannot add " : "cannot remove ") + name + " yet: ";
    const auto caller = server_itself(config);
    const ops::scaling::Options options{
        .sync_timeout = kJoinerTimeout,
        .report = [](const std::string& line) { server::log_debug("wanted members: {}", line); },
        .tls = own_client_tls(config),
        .secure_port = config.secure_port.value_or(0)};
    try {
        const auto session = co_await services_.sessions.shared(caller);
        auto work = apply_membership_change(*session, change, options);
        co_await std::move(work);
        server::log_info("wanted members: {} {}", change.add ? "added" : "removed", name);
        co_return true;
    } catch (const RequestFailed&) {
        warn_once(refusal + "this server accepts no writes");
    } catch (const std::exception& obstacle) {
        warn_once(refusal + obstacle.what());
    }
    co_return false;
}

void WantedMembers::warn_once(const std::string& obstacle) {
    if (!stopped_ && logged_.insert(obstacle).second) server::log_warning("wanted members: {}", obstacle);
}

}  // namespace zabd::admin
