// GET /api/v1/events: changes of the server and of nodes as Server-Sent Events, so that pages need no polling.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/json_text.hpp"
#include "admin/metrics/sampler.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "admin/waiting/node_wait.hpp"
#include "client/as_value.hpp"
#include "server/system/process.hpp"
#include "znode/path.hpp"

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

constexpr std::size_t kPathsMax = 50;                  // per stream
constexpr std::size_t kPathBytes = 512;                // of memory for a watch, besides the copies of its path
constexpr std::size_t kQueuedBytesMax = 256 << 10;     // of events that wait for a slow client
constexpr std::chrono::milliseconds kEventSpacing{2};  // between two writes, so that a busy node's events coalesce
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

std::string_view event_name(core::NodeEvent::Type type) {
    using enum core::NodeEvent::Type;
    return type == kCreated ? "created" : type == kDeleted ? "deleted" : type == kChildren ? "children" : "changed";
}

bool is_valid_token(const config::AdminConfig& admin, std::string_view token) {
    return admin.operators.has_token(token) || admin.readers.has_token(token) || admin.applications.has_token(token);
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
            own_bytes_ += kPathBytes + 4 * path.size();
            nodes_[path].subscription = services.watches.subscribe(path, core::WatchScope::kNodeAndChildren,
                                                                   [this](const auto& events) { queue(events); });
        }
        memory_->keep(own_bytes_);
        const std::string_view authorization = call.request.header("authorization");
        const auto token = authorization.substr(authorization.find_last_of(" \t") + 1);
        if (is_valid_token(services.config.admin, token)) token_ = token;
    }
    EventStream(const EventStream&) = delete;
    EventStream& operator=(const EventStream&) = delete;

    /// Turns what has happened since the last call into text to send. The first call takes the baseline.
    asio::awaitable<void> collect() {
        if (std::exchange(role_wakes_, services_.role_waiters.wakes()) != services_.role_waiters.wakes())
            co_await read_role();
        if (std::exchange(missed_, false)) co_await read_nodes();
        add_queued();
        if (sample_entry_) add_sample();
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
            memory_->reset(own_bytes_ + queued_bytes_);
            if (exchange_.must_answer() || (!sample_entry_ && exchange_.hung_up())) co_return;
            co_await exchange_.wait_until(written + kSilenceMax);
            if (!token_.empty() && !is_valid_token(services_.config.admin, token_)) co_return;
            spacing.expires_at(written + kEventSpacing);
            if (Clock::now() < spacing.expiry()) co_await spacing.async_wait(kAsValue);
            co_await collect();
        }
    }

    [[nodiscard]] bool hidden_by_acls() const { return hidden_by_acls_; }

private:
    void add(std::string_view event, const json& data) {
        text_.append("event: ").append(event).append("\ndata: ");
        text_ += json_text(data);
        text_ += "\n\n";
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
        add("role", data);
    }

    void add_sample() {
        const auto sample = services_.sampler.newest();
        if (!sample || sample->at == sample_at_) return;
        sample_at_ = sample->at;
        add("server", sample_json(*sample));
    }

    void queue(const std::shared_ptr<const NodeEvents>& events) {
        exchange_.wake();
        missed_ = missed_ || events->missed || queued_bytes_ + events->bytes > kQueuedBytesMax ||
                  !memory_->try_reserve(events->bytes);
        if (missed_) {
            queued_.clear();
            queued_bytes_ = 0;
            return;
        }
        memory_->use(events->bytes);
        queued_bytes_ += events->bytes;
        queued_.push_back(events);
    }

    void add_node_event(const std::string& path, core::NodeEvent::Type type) {
        add("node", {{"path", path}, {"type", event_name(type)}});
    }

    void add_queued() {
        using enum core::NodeEvent::Type;
        std::map<std::string_view, core::NodeEvent::Type> last;
        for (const auto& events : queued_) {
            for (const auto& event : events->list) {
                const auto node = nodes_.find(event->path);
                if ((event->of_child && node != nodes_.end()) || !event->is_visible_to(identities_)) continue;
                const auto [before, first] = last.try_emplace(event->path, event->type);
                if (!first && std::exchange(before->second, event->type) == event->type) continue;
                if (node != nodes_.end()) node->second.exists = event->type != kDeleted;
                add_node_event(event->path, event->type);
            }
        }
        queued_ = std::vector<std::shared_ptr<const NodeEvents>>();
        queued_bytes_ = 0;
    }

    /// After missed events, the client must read its nodes again.
    asio::awaitable<void> read_nodes() {
        using enum core::NodeEvent::Type;
        const auto query = [this](server::QueryContext& context) {
            std::vector<wire::ErrorCode> errors;
            errors.reserve(nodes_.size());
            for (const auto& [path, node] : nodes_)
                errors.push_back(context.core().inspect().node(path, identities_).error);
            return errors;
        };
        const auto errors = co_await ask(services_.queries, query);
        hidden_by_acls_ = std::ranges::count(errors, wire::ErrorCode::kNoAuth) != 0;
        auto next = errors.begin();
        for (auto& [path, node] : nodes_) {
            const auto error = *next++;
            const auto existed = std::exchange(node.exists, error != wire::ErrorCode::kNoNode);
            if (!existed.has_value()) continue;
            if (existed != node.exists) add_node_event(path, *existed ? kDeleted : kCreated);
            if (error != wire::ErrorCode::kOk) continue;
            add_node_event(path, kData);
            add_node_event(path, kChildren);
        }
    }

    struct Node {
        NodeWatches::Subscription subscription;
        std::optional<bool> exists;  // as the client knows it
    };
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
    std::string token_;  // the caller's, if any: the stream ends when it is revoked
    bool hidden_by_acls_ = false;
    std::map<std::string, Node> nodes_;
    std::vector<std::shared_ptr<const NodeEvents>> queued_;
    std::size_t queued_bytes_ = 0;
    bool missed_ = true;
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
    const auto permit = services.capacity.try_acquire(http::Capacity::Use::kWaitingRead);
    if (!permit) co_return too_many_waiting_reply(services.capacity, "NotServing");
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
