// GET /api/v1/events: changes of the server and of nodes as Server-Sent Events, so that pages need no polling.
#include "client/as_value.hpp"
#include "server/admin/api/tree_reads.hpp"
#include "server/admin/ask.hpp"
#include "server/admin/body.hpp"
#include "server/admin/json_text.hpp"
#include "server/admin/metrics/sampler.hpp"
#include "server/admin/node_poller.hpp"
#include "server/admin/reply.hpp"
#include "server/admin/services.hpp"
#include "server/system/process.hpp"
#include "znode/path.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr std::size_t kStreamsMax = 32;
constexpr std::size_t kPathsMax = 50;      // paths per stream
constexpr std::size_t kNamesMax = 20'000;  // children remembered per stream, over all its paths
// Nodes read per interval; all streams together use at most 4 % of the core thread's time.
constexpr std::size_t kNodesPerIntervalMax = 4 * kSliceNodes;
// Node events per interval; beyond that clients must read the nodes again.
constexpr std::size_t kEventsMax = 1000;
constexpr std::chrono::milliseconds kInterval{250};
constexpr std::chrono::seconds kSilenceMax{15};  // proxies close connections that are silent for long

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

/// The state of one event stream. It reads the tree at regular intervals and turns changes into events.
class EventStream {
public:
    /// `bytes_max` is for the names of children, and again for the events of an interval.
    EventStream(Services& services, const Caller& caller, const std::vector<std::string>& paths, std::size_t bytes_max)
        : services_(services),
          bytes_max_(bytes_max),
          identities_(std::make_shared<const std::vector<wire::Id>>(caller.identities)) {
        for (const auto& path : paths) nodes_.emplace_back(path, kNamesMax / paths.size(), bytes_max / paths.size());
    }

    /// The events since the last call, as text to send; empty if there are none.
    asio::awaitable<std::string> next_events() {
        auto query = [](server::QueryContext& context) { return context.core().inspect().status(); };
        const auto status = co_await ask(services_.queries, std::move(query));
        add_role(status);
        if (!nodes_.empty()) co_await read_nodes(status.zxid_applied);
        add_sample();
        co_return std::exchange(text_, {});
    }

private:
    void add(std::string_view event, const json& data) {
        text_.append("event: ").append(event).append("\ndata: ");
        text_ += json_text(data);
        text_ += "\n\n";
    }

    void add_role(const core::Status& status) {
        const RoleState role{status.state, status.leader, status.epoch};
        if (std::exchange(role_, role) == role) return;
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

    asio::awaitable<void> read_nodes(Zxid applied) {
        std::vector<NodeEvent> events;
        if (applied != applied_) {
            applied_ = applied;
            co_await read_given_nodes(events);
        }
        for (auto& node : nodes_) node.begin_sweep(applied);
        for (std::size_t nodes_read = 0; nodes_read < kNodesPerIntervalMax;) {
            const auto slice = co_await read_children(events);
            if (slice == 0) break;
            nodes_read += slice;
            std::size_t bytes = 0;
            for (const auto& event : events) bytes += event.path.size();
            if (bytes > bytes_max_) break;
        }
        add_events(events);
    }

    asio::awaitable<void> read_given_nodes(std::vector<NodeEvent>& events) {
        std::vector<std::string> paths;
        paths.reserve(nodes_.size());
        for (const auto& node : nodes_) paths.push_back(node.path());
        auto query = [identities = identities_, paths = std::move(paths)](server::QueryContext& context) {
            std::vector<core::NodeAnswer> answers;
            for (const auto& path : paths) {
                const auto [error, node] = context.core().inspect().node(path, *identities);
                answers.push_back({error, {.path = {}, .stat = node.stat}});
            }
            return answers;
        };
        const auto answers = co_await ask(services_.queries, std::move(query));
        for (std::size_t i = 0; i < answers.size(); ++i) nodes_[i].update(answers[i], events);
    }

    /// Reads the next slices of all running sweeps in one query. Returns the number of nodes read; 0: no sweep is
    /// running.
    asio::awaitable<std::size_t> read_children(std::vector<NodeEvent>& events) {
        std::vector<NodePoller*> asked;
        std::vector<core::WalkQuery> queries;
        for (std::size_t i = 0; i < nodes_.size(); ++i) {
            auto& node = nodes_[(next_node_ + i) % nodes_.size()];
            if (!node.sweeping()) continue;
            asked.push_back(&node);
            queries.push_back(node.query(kSliceNodes));
        }
        if (asked.empty()) co_return 0;
        auto query = [identities = identities_, queries = std::move(queries)](server::QueryContext& context) {
            std::vector<core::WalkAnswer> answers;
            for (std::size_t nodes_read = 0; answers.size() < queries.size() && nodes_read < kSliceNodes;) {
                answers.push_back(context.core().inspect().walk(queries[answers.size()], *identities));
                nodes_read += 1 + answers.back().nodes_read;
            }
            return answers;
        };
        const auto answers = co_await ask(services_.queries, std::move(query));
        std::size_t nodes_read = 0;
        for (std::size_t i = 0; i < answers.size(); ++i) {
            if (answers[i].error == core::kTreeEvicted) co_return 0;
            asked[i]->update(answers[i], events);
            nodes_read += 1 + answers[i].nodes_read;
        }
        // So that a node with many children does not delay the others.
        next_node_ = (next_node_ + answers.size()) % nodes_.size();
        co_return nodes_read;
    }

    void add_events(const std::vector<NodeEvent>& events) {
        std::set<std::string> sent;  // a node may be both requested and a child of a requested node
        std::size_t count = 0;
        for (const auto& event : events) {
            if (text_.size() + event.path.size() > bytes_max_) count = kEventsMax;
            if (count == kEventsMax) break;
            const json data{{"path", event.path}, {"type", name_of(event.type)}};
            if (!sent.insert(json_text(data)).second) continue;
            add("node", data);
            ++count;
        }
        if (count < kEventsMax) return;
        for (const auto& node : nodes_) add("node", {{"path", node.path()}, {"type", "children"}});
    }

    struct RoleState {
        core::ServerState state;
        std::optional<ServerId> leader;
        Epoch epoch;
        bool operator==(const RoleState&) const = default;
    };

    Services& services_;
    std::size_t bytes_max_;
    std::shared_ptr<const std::vector<wire::Id>> identities_;
    std::vector<NodePoller> nodes_;
    std::size_t next_node_ = 0;
    std::optional<RoleState> role_;
    std::optional<WallTime> sample_at_;
    std::optional<Zxid> applied_;
    std::string text_;
};

/// `text`: the first events.
asio::awaitable<void> stream_events(std::shared_ptr<EventStream> stream, std::string text, http::Stream& out) {
    asio::steady_timer timer(co_await asio::this_coro::executor);
    auto written = Clock::now();
    for (;; text = co_await stream->next_events()) {
        if (text.empty() && Clock::now() - written >= kSilenceMax) text = ": keep-alive\n\n";
        if (!text.empty()) {
            co_await out.write(text);  // throws when the client is gone
            written = Clock::now();
        }
        timer.expires_after(kInterval);
        if (const auto [stopped] = co_await timer.async_wait(kAsValue); stopped) co_return;
    }
}

std::vector<std::string> paths_of(const http::Request& request) {
    std::set<std::string> paths;
    for (const auto& [name, value] : request.query) {
        if (name != "path") throw BadRequest{"unknown parameter: " + name};
        if (!znode::valid_path(value)) throw BadRequest{"invalid path: " + value};
        paths.insert(value);
    }
    if (paths.size() > kPathsMax) throw BadRequest{"more than " + std::to_string(kPathsMax) + " paths"};
    return {paths.begin(), paths.end()};
}

/// Limits the number of streams. Each stream holds its permit until it ends, which may be after this object is
/// destroyed.
class StreamLimiter {
public:
    [[nodiscard]] std::shared_ptr<const void> try_acquire() const {
        if (*taken_ == kStreamsMax) return nullptr;
        ++*taken_;
        return {taken_.get(), [taken = taken_](const void*) { --*taken; }};
    }

private:
    std::shared_ptr<std::size_t> taken_ = std::make_shared<std::size_t>(0);
};

asio::awaitable<http::Response> get_events(Services& services, StreamLimiter limiter, Call call) {
    const auto paths = paths_of(call.request);
    auto permit = limiter.try_acquire();
    if (!permit) co_return error_reply(503, "NotServing", "too many event streams are open");
    // Streams last long, so all of them together get only a quarter of the memory.
    const auto bytes_max = call.request.memory->bytes_max() / 4 / kStreamsMax / 2;
    co_await call.request.memory->reserve(paths.empty() ? 0 : 2 * bytes_max);
    // The client reads the nodes when the response begins, and expects an event for each later change. So take the
    // baseline before responding.
    auto stream = std::make_shared<EventStream>(services, call.caller, paths, bytes_max);
    auto first = co_await stream->next_events();
    http::Response response;
    response.content_type = "text/event-stream";
    response.stream = [permit, stream, first = std::move(first)](http::Stream& out) {
        return stream_events(stream, first, out);
    };
    co_return response;
}

}  // namespace

void add_event_routes(Router& router, Services& services) {
    router.add({.method = "GET",
                .pattern = "/api/v1/events",
                .needs = AccessRole::kReader,
                .handler = [&services, limiter = StreamLimiter()](Call call) {
                    return get_events(services, limiter, std::move(call));
                }});
}

}  // namespace zabd::admin
