#include "server/hot_restart/sender.hpp"

#include "base/assert.hpp"
#include "config/listeners.hpp"
#include "server/hot_restart/protocol.hpp"
#include "server/memory/memory_shell.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"

#include <algorithm>
#include <utility>

namespace zabd::server::hot_restart {

using std::chrono::steady_clock;

constexpr Millis kSlowClientsWaitMax{200};  // all other clients wait meanwhile
constexpr Millis kHttpWaitMax{1000};        // only new HTTP requests wait meanwhile

HotRestartSender::HotRestartSender(Successor successor, bool preloaded, const config::Config& config,
                                   const core::Core& core, net::ClientServer& server, RuntimeObserver* http)
    : successor_(std::move(successor)),
      config_(config),
      core_(core),
      server_(server),
      http_(http),
      preloaded_(preloaded),
      zxid_awaited_(preloaded ? core.inspect().status().zxid_proposed : core.inspect().zxid_applied()),
      deadline_(steady_clock::now() + step_timeout(config)) {}

HotRestartSender::State HotRestartSender::advance(Zxid checkpointed, const std::string& objection) {
    if (successor_.has_ended()) return refuse("the new process has ended");
    if (!objection.empty()) return refuse(objection);
    if (listening_.empty()) {
        if ((preloaded_ ? core_.inspect().zxid_applied() : checkpointed) < zxid_awaited_) {
            if (steady_clock::now() < deadline_) return State::kWaiting;
            return refuse(preloaded_ ? "requests stay in flight" : "its checkpoint is not written in time");
        }
        if (!drain_http()) return State::kWaiting;
        if (listening_ = server_.pause(); listening_.empty()) return refuse("it has no descriptor left");
        deadline_ = steady_clock::now() + step_timeout(config_);
        slow_clients_until_ = steady_clock::now() + kSlowClientsWaitMax;
        return State::kWaiting;  // the core has to learn of the pause first, and end the waits for locks
    }
    const auto unfinished = server_.has_io_in_flight() ? core::Unfinished::kRequests : core_.inspect().unfinished();
    if (unfinished == core::Unfinished::kNothing) return State::kDrained;
    if (unfinished == core::Unfinished::kSlowClients && steady_clock::now() >= slow_clients_until_)
        return State::kDrained;
    return steady_clock::now() < deadline_ ? State::kWaiting : refuse("requests stay in flight");
}

bool HotRestartSender::drain_http() {
    if (!http_) return true;
    if (!http_drained_.valid()) {
        http_drained_ = http_->pause_http();
        deadline_ = steady_clock::now() + std::min(kHttpWaitMax, step_timeout(config_) / 2);
    }
    return http_drained_.wait_for(Millis{0}) == std::future_status::ready || steady_clock::now() >= deadline_;
}

HotRestartSender::State HotRestartSender::refuse(const std::string& why) {
    log_warning("this process goes on: {}", why);
    successor_.refuse(why);
    if (http_drained_.valid()) http_->resume_http();
    if (listening_.empty()) return State::kDeclined;
    server_.resume(std::exchange(listening_, {}));
    if (const auto secure = config::listener_to_open(config_, config::Listener::Kind::kSecureClient))
        if (auto opened = server_.listen_secure(secure->address, secure->port); !opened)
            log_error("{}", opened.error().where);
    return State::kDeclined;
}

/// Each process holds the clients twice, as images and serialized. Clients that exceed the memory budget must
/// reconnect.
OutgoingHandover HotRestartSender::collect() && {
    ZABD_ASSERT(!listening_.empty());
    Handover handover{
        std::move(listening_), core_.inspect().zxid_applied(), {}, core_.inspect().hot_restart_state().recorded};
    const auto connections = server_.connections();
    auto budget_bytes =
        std::max(measured_account(memory_budget(config_, memory_limit()).limit).left().free_bytes / 4, config::kMiB);
    for (const auto id : connections) {
        auto client = core_.inspect().image_of(id);
        if (!client) continue;
        auto bytes = server_.queued_bytes(id);
        for (const auto& watch : client->watches) bytes += sizeof watch + watch.path.size();
        auto connection = bytes <= budget_bytes ? server_.release_image(id) : std::nullopt;
        if (!connection) continue;
        budget_bytes -= bytes;
        handover.clients.push_back({std::move(*connection), std::move(*client)});
    }
    if (const auto others = connections.size() - handover.clients.size(); others != 0)
        log_info("clients={} cannot be handed over, and have to connect again", others);
    return {std::move(successor_), std::move(handover)};
}

}  // namespace zabd::server::hot_restart
