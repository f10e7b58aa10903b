// GET /api/v1/events: changes of the server and of nodes as Server-Sent Events, so that pages need no polling.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/json_text.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/node_json.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/waiting/follower.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "server/system/process.hpp"
#include "znode/path.hpp"
#include "znode/tenants.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr std::size_t kPathsMax = 50;        // per stream
constexpr std::size_t kPathBytes = 2 << 10;  // of memory for a feed, besides the copies of its path
constexpr std::size_t kBacklogBytesMax = Follower::kBatchBytes / 2;  // beyond that, to read the nodes again is quicker
constexpr std::chrono::milliseconds kRetryPause{200};                // after a feed was interrupted
constexpr std::chrono::milliseconds kEventSpacing{2};  // between two writes, so that a busy node's events coalesce
constexpr std::chrono::seconds kRefusedPause{2};       // a tenant refuses a feed at once, but may give a grant later
constexpr std::chrono::seconds kSilenceMax{15};        // proxies close connections that are silent for long

std::string_view role_name(core::ServerState state) {
    switch (state) {
        case core::ServerState::kStandalone: break;
        case core::ServerState::kLooking: return "looking";
        case core::ServerState::kLeading: return "leader";
        case core::ServerState::kFollowing: return "follower";
        case core::ServerState::kObserving: return "observer";
        case core::ServerState::kReadOnly: return "read-only";
    }
    return "standalone";
}

json number_or_null(const std::optional<double>& value) { return value ? json(*value) : json(nullptr); }

json sample_json(const Sample& sample) {
    return {{"at_ms", static_cast<std::int64_t>(sample.at)},
            {"role", role_name(sample.state)},
            {"zxid", hex(sample.zxid)},
            {"epoch", sample.epoch},
            {"ops_per_s", sample.ops},
            {"outstanding", sample.outstanding},
            {"connections", sample.connections},
            {"nodes", sample.nodes},
            {"sessions", sample.sessions},
            {"watches", sample.watches},
            {"latency_avg_ms", number_or_null(sample.latency_avg_ms)},
            {"latency_max_ms", number_or_null(sample.latency_max_ms)},
            {"sync_avg_us", number_or_null(sample.sync_avg_us)}};
}

/// The state of one event stream. Whatever it reports wakes its request.
class EventStream {
public:
    EventStream(Services& services, const Call& call, const std::vector<std::string>& paths, bool with_samples)
        : services_(services),
          exchange_(*call.request.exchange),
          memory_(call.request.memory),
          identities_(call.caller.identities),
          role_entry_(services.role_waiters.add(call.request)),
          sample_entry_(with_samples ? services.sampler.waiters().add(call.request) : nullptr) {
        for (const auto& path : paths) {
            own_bytes_ += kPathBytes + 8 * path.size();
            nodes_.try_emplace(path, services, call, path);
        }
        memory_->keep(own_bytes_);
    }
    EventStream(const EventStream&) = delete;
    EventStream& operator=(const EventStream&) = delete;

    /// Turns what has happened since the last call into text to send. The first call takes the baseline.
    asio::awaitable<void> collect() {
        if (std::exchange(role_wakes_, services_.role_waiters.wakes()) != services_.role_waiters.wakes())
            co_await read_role();
        for (auto& [path, node] : nodes_)
            if (node.follower.is_answered()) co_await take_changes(path, node);
        if (std::ranges::any_of(nodes_, [](const auto& entry) { return entry.second.missed; })) co_await read_nodes();
        if (sample_entry_ && !ended_) add_sample();
    }

    asio::awaitable<void> run(http::Stream& out) {
        asio::steady_timer spacing(co_await asio::this_coro::executor);
        // Some clients half-close after the request. If samples are sent, a write shows soon enough who is gone.
        for (auto written = Clock::now();;) {
            if (text_.empty() && Clock::now() - written >= kSilenceMax) text_ = ": keep-alive\n\n";
            if (!text_.empty()) {
                co_await out.write(text_);  // throws when the client is gone
                written = Clock::now();
                std::string().swap(text_);
            }
            memory_->reset(own_bytes_);
            if (ended_ || exchange_.must_answer() || (!sample_entry_ && exchange_.hung_up())) co_return;
            const auto wake_at = std::min(ask_for_changes(), written + kSilenceMax);
            co_await exchange_.wait_until(wake_at);
            spacing.expires_at(written + kEventSpacing);
            if (Clock::now() < spacing.expiry()) co_await spacing.async_wait(kAsValue);
            co_await collect();
        }
    }

    [[nodiscard]] bool hidden_by_acls() const { return hidden_by_acls_; }

private:
    struct Node {
        Node(Services& services, const Call& call, const std::string& path)
            : follower(services, call, watch_of(path, wire::Depth::kChildren, true)) {}

        Follower follower;
        std::optional<bool> exists;  // as the client knows it
        bool missed = true;          // the feed does not tell what has happened
        bool admitted = false;       // by its tenant, if it has one, when it was last read
        Clock::time_point ask_at{};
    };

    void add(std::string_view event, std::string_view data) {
        text_.append("event: ").append(event).append("\ndata: ").append(data).append("\n\n");
    }

    asio::awaitable<void> read_role() {
        auto query = [](server::QueryContext& context) {
            const auto status = context.core().inspect().status();
            return RoleState{status.state, status.leader, status.epoch};
        };
        const auto role = co_await ask(services_.queries, query);
        if (std::exchange(role_, role) == role) co_return;
        json data{{"at_ms", static_cast<std::int64_t>(server::wall_now())},
                  {"role", role_name(role.state)},
                  {"leader", nullptr},
                  {"epoch", role.epoch}};
        if (role.leader) data["leader"] = static_cast<unsigned>(*role.leader);
        add("role", json_text(data));
    }

    void add_sample() {
        const auto sample = services_.sampler.newest();
        if (!sample || sample->at == sample_at_) return;
        sample_at_ = sample->at;
        add("server", json_text(sample_json(*sample)));
    }

    /// Returns when to come here again at the latest. Without a quorum the feeds rest. Follower::take() may have used
    /// up the wake-up for other news.
    Clock::time_point ask_for_changes() {
        const auto now = Clock::now();
        auto again = Clock::time_point::max();
        for (auto& [path, node] : nodes_) {
            if (node.follower.is_answered()) again = now;
            if (node.ask_at > now) {
                again = std::min(again, node.ask_at);
            } else if (services_.gate.has_quorum()) {
                node.follower.ask();
            }
        }
        return role_wakes_ == services_.role_waiters.wakes() ? again : now;
    }

    void end_with(const http::Response& refusal) {
        add("end", trimmed(refusal.body, "\n"));
        ended_ = true;
    }

    void add_node_event(std::string_view path, std::string_view type) { add("node", node_event_text(path, type)); }

    asio::awaitable<void> take_changes(const std::string& path, Node& node) {
        try {
            const auto batch = co_await node.follower.take();
            if (batch.status == wire::BatchStatus::kInterrupted) node.ask_at = Clock::now() + kRetryPause;
            const bool lags = batch.status == wire::BatchStatus::kMore && batch.entries.size() > kBacklogBytesMax;
            node.missed = batch.failed() || lags;
            node.admitted |= !node.missed;
            if (!node.missed) add_changes(path, node, batch);
        } catch (const http::NoMemory&) {
            node.missed = true;
        }
        memory_->reset(own_bytes_ + text_.size());
    }

    /// Repeats coalesce. A child that is followed itself has its events from its own feed.
    void add_changes(const std::string& root, Node& node, const FeedBatch& batch) {
        using enum wire::ChangeType;
        std::map<std::string, std::string_view> last;
        const auto tell = [&](std::string_view relative, std::string_view type) {
            const auto path = wire::absolute_path(root, relative);
            if (std::ranges::count(relative, '/') > 1 || (!relative.empty() && nodes_.contains(path))) return;
            if (std::exchange(last[path], type) != type) add_node_event(path, type);
        };
        batch.for_each([&](const wire::FeedChange& change) {
            const bool is_root = change.path.empty();
            const bool is_new = change.type == kCreated || change.type == kCreatedUnreadable;
            tell(change.path, is_new ? "created" : change.type == kDeleted ? "deleted" : "changed");
            if (is_root && (is_new || change.type == kDeleted)) node.exists = is_new;
            if (is_root && change.type == kReadAgain) node.missed = true;
            if (!is_root && change.type == kReadAgain) tell(change.path, "children");
            if (!is_root && change.type != kChanged) tell(change.path.substr(0, change.path.rfind('/')), "children");
        });
    }

    /// After missed events, the client must read its nodes again, and their feeds go on from now.
    asio::awaitable<void> read_nodes() {
        Zxid applied;
        const auto query = [this, &applied](server::QueryContext& context) {
            applied = context.core().inspect().zxid_applied();
            std::vector<std::pair<wire::ErrorCode, bool>> states;  // and whether it is admitted
            for (const auto& [path, node] : nodes_) {
                if (!node.missed) continue;
                states.emplace_back(context.core().inspect().node(path, identities_).error,
                                    context.core().inspect().tenants().standing_at(path, identities_).allows());
            }
            return states;
        };
        const auto states = co_await ask(services_.queries, query);
        hidden_by_acls_ =
            std::ranges::any_of(states, [](auto state) { return state.first == wire::ErrorCode::kNoAuth; });
        auto next = states.begin();
        for (auto& [path, node] : nodes_) {
            if (!std::exchange(node.missed, false)) continue;
            node.follower.move_to({.zxid = applied}, true);
            const auto [error, admitted] = *next++;
            if (std::exchange(node.admitted, admitted) && !admitted) co_return end_with(error_reply(error, path));
            if (!admitted) {
                node.ask_at = Clock::now() + kRefusedPause;
                continue;
            }
            const auto existed = std::exchange(node.exists, error != wire::ErrorCode::kNoNode);
            if (!existed.has_value()) continue;
            if (existed != node.exists) add_node_event(path, *existed ? "deleted" : "created");
            if (error != wire::ErrorCode::kOk) continue;
            add_node_event(path, "changed");
            add_node_event(path, "children");
        }
    }

    struct RoleState {
        core::ServerState state;
        std::optional<ServerId> leader;
        Epoch epoch;
        bool operator==(const RoleState&) const = default;
    };

    Services& services_;
    http::Exchange& exchange_;
    std::shared_ptr<http::Reservation> memory_;
    std::size_t own_bytes_ = 0;
    std::vector<wire::Id> identities_;
    bool hidden_by_acls_ = false;
    bool ended_ = false;  // a grant was revoked
    std::map<std::string, Node> nodes_;
    WaitList::Entry role_entry_;
    std::optional<std::uint64_t> role_wakes_;  // when the role was last read
    std::optional<RoleState> role_;
    WaitList::Entry sample_entry_;  // null: no samples
    std::optional<WallTime> sample_at_;
    std::string text_;
};

std::vector<std::string> paths_of(const http::Request& request) {
    std::set<std::string> paths;
    for (const auto& [name, value] : request.query) {
        if (name == "server") continue;
        if (name != "path") throw BadRequest{"unknown parameter: " + name};
        if (!znode::valid_path(value)) throw BadRequest{"invalid path: " + value};
        paths.insert(value);
    }
    if (paths.size() > kPathsMax) throw BadRequest{"more than " + std::to_string(kPathsMax) + " paths"};
    return {paths.begin(), paths.end()};
}

asio::awaitable<http::Response> get_events(Services& services, Call call) {
    const auto paths = paths_of(call.request);
    const bool with_samples = (!call.request.parameter("server") || Parameters(call.request).flag("server")) &&
                              call.caller.role != AccessRole::kApplication;
    const auto permit = call.request.capacity->try_acquire(http::Capacity::Use::kWaitingRead);
    if (!permit) co_return too_many_waiting_reply(*call.request.capacity, "NotServing");
    // The client reads the nodes when the response begins, and expects an event for each later change. So take the
    // baseline before responding.
    const auto stream = std::make_shared<EventStream>(services, call, paths, with_samples);
    co_await stream->collect();
    http::Response response;
    response.content_type = "text/event-stream";
    if (stream->hidden_by_acls()) response.headers.emplace_back("X-Zabd-Hidden-By-Acls", "true");
    response.stream = [permit, stream](http::Stream& out) { return stream->run(out); };
    co_return response;
}

}  // namespace

void add_event_routes(Router& router, Services& services) {
    router.add({"GET", "/api/v1/events", kReadsNodes, std::bind_front(get_events, std::ref(services))});
}

}  // namespace zabd::admin
