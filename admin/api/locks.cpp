// GET /api/v1/locks: holders and waiters of all locks below a path, with their clients.
//
// Bounds    A response is cached for kAgeMax, by caller and parameters. Linearizable reads bypass the cache.
#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "admin/auth/tenant_grants.hpp"
#include "admin/body.hpp"
#include "admin/client_info.hpp"
#include "admin/json_text.hpp"
#include "admin/locks/lock_layouts.hpp"
#include "admin/locks/wait_cycles.hpp"
#include "admin/read_gate.hpp"
#include "admin/reply.hpp"
#include "admin/router.hpp"
#include "admin/services.hpp"
#include "admin/team_turns.hpp"
#include "base/number.hpp"
#include "server/feed/queries.hpp"
#include "wire/error_codes.hpp"
#include "znode/path.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;
using Clock = std::chrono::steady_clock;

// --- search ----------------------------------------------------------------------------------------------------------
// Finds the locks, elections, semaphores, barriers and queues below a path, however large the tree is.
//
// Contenders are ephemeral, so the search looks at all ephemerals. Entries of queues are not: for them it looks at the
// oldest and the newest child of each node that has children.
//
// Order     by path, and queues after everything else.
// Bounds    It keeps kContendersMax ephemerals, and lists kEntriesMax entries of the first `queues_max` queues. The
//           rest of the queues and of their entries is only counted.
// Threads   Used on the admin thread only. It asks the core in slices.

struct FoundLocks {
    static constexpr std::size_t kContendersMax = 100'000;
    static constexpr std::size_t kEntriesMax = 50'000;

    wire::ErrorCode error = wire::ErrorCode::kOk;  // from reading the search root
    std::vector<LockView> locks{};
    std::size_t queues_unlisted = 0;
    std::size_t looked_at = 0;  // nodes
    bool complete = true;       // false: kContendersMax was exceeded
    bool hidden_by_acls = false;
};

struct NodePreview {
    static constexpr std::size_t kBytesMax = 204;

    std::optional<std::string> data{};              // a prefix. nullopt: null data, or no permission
    std::optional<WallTime> first_in_line_since{};  // znode/first_in_line.hpp
};

constexpr std::size_t kLookedAtPerQuery = 1000;

LockNode lock_node_of(core::NodeView&& node) {
    LockNode seen{.path = std::move(node.path)};
    if (!node.readable) return seen;
    if (node.kind == znode::Kind::kEphemeral) seen.session = SessionId{node.stat.ephemeral_owner};
    seen.czxid = node.stat.czxid;
    seen.ctime_ms = node.stat.ctime;
    return seen;
}

std::map<std::string, std::size_t> limits_in(const std::map<std::string, NodePreview>& nodes) {
    std::map<std::string, std::size_t> limits;
    for (const auto& [path, node] : nodes) {
        if (const auto limit = parse_number<std::size_t>(node.data.value_or(""))) limits.emplace(path, *limit);
    }
    return limits;
}

/// The previews by path. Omits nodes that do not exist.
asio::awaitable<std::map<std::string, NodePreview>> preview_nodes(server::Queries& queries,
                                                                  std::vector<wire::Id> identities,
                                                                  std::vector<std::string> paths) {
    constexpr std::ptrdiff_t kPreviewsPerQuery = 200;
    std::map<std::string, NodePreview> all;
    for (auto begin = paths.begin(); begin != paths.end();) {
        const auto end = begin + std::min(kPreviewsPerQuery, paths.end() - begin);
        auto query = [identities, some = std::vector(begin, end)](server::QueryContext& context) {
            std::map<std::string, NodePreview> found;
            for (const auto& path : some) {
                const auto answer = context.core().inspect().node(path, identities);
                if (answer.error != wire::ErrorCode::kOk && answer.error != wire::ErrorCode::kNoAuth) continue;
                auto& node = found[path];
                if (!answer.node.readable) continue;
                if (!answer.node.data.null()) node.data = answer.node.data.view().substr(0, NodePreview::kBytesMax);
                node.first_in_line_since = context.core().inspect().first_in_line_since(path);
            }
            return found;
        };
        auto found = co_await ask(queries, std::move(query));
        all.merge(found);
        begin = end;
    }
    co_return all;
}

/// Uses queries instead of a TreeReader, so that an open Locks view does not consume the lock owners' rate limits.
class LockSearch {
public:
    /// `grants` must outlive this.
    LockSearch(server::Queries& queries, const Caller& caller, const TenantGrants& grants, std::string below)
        : queries_(queries),
          identities_(caller.identities),
          grants_(grants),
          own_tenants_only_(caller.role == AccessRole::kApplication),
          counts_all_(caller.role == AccessRole::kOperator || !grants.has_tenants()),
          below_(std::move(below)) {}

    asio::awaitable<FoundLocks> run(std::size_t queues_max) {
        auto query = [path = below_, identities = identities_](server::QueryContext& context) {
            return context.core().inspect().node(path, identities);
        };
        const auto top = co_await ask(queries_, std::move(query));
        const bool is_above_own = own_tenants_only_ && !grants_.covering(below_);  // its state is none of theirs
        if (!is_above_own || top.error == core::kTreeEvicted) found_.error = top.error;
        if (found_.error != wire::ErrorCode::kOk) co_return std::move(found_);
        co_await scan_ephemerals();
        co_await scan_parents(queues_max);
        const auto markers = co_await preview_nodes(queries_, identities_, finder_.markers_wanted());
        for (const auto& [path, node] : markers) finder_.add({.path = path});
        const auto limits = co_await preview_nodes(queries_, identities_, finder_.limits_wanted());
        found_.locks = finder_.find(limits_in(limits));
        std::ranges::stable_partition(found_.locks, [](const LockView& lock) { return lock.kind != LockKind::kQueue; });
        co_return std::move(found_);
    }

private:
    [[nodiscard]] bool is_searched(std::string_view path) const {
        return znode::is_at_or_below(path, below_) && (!own_tenants_only_ || grants_.covering(path));
    }

    /// The number of all nodes that were looked at would depend on other tenants' trees.
    void note(const auto& slice) {
        if (counts_all_) found_.looked_at += slice.looked_at;
        for (const auto& node : slice.nodes) found_.looked_at += !counts_all_ && is_searched(node.path);
        for (const auto& parent : slice.hidden) found_.hidden_by_acls |= is_searched(parent);
    }

    /// Service registries have many ephemerals whose names are only an id. They must not crowd the others out.
    asio::awaitable<void> scan_ephemerals() {
        std::size_t ids = 0;
        std::size_t others = 0;
        std::optional next = core::kFirstEphemeral;
        while (next) {
            auto query = [identities = identities_, from = *next](server::QueryContext& context) {
                return context.core().inspect().ephemerals_named(is_recipe_name, from, kLookedAtPerQuery, identities);
            };
            auto slice = co_await ask(queries_, std::move(query));
            note(slice);
            next = slice.next;
            for (auto& node : slice.nodes) {
                if (!is_searched(znode::parent_path(node.path))) continue;
                if (++(is_id(znode::base_name(node.path)) ? ids : others) > FoundLocks::kContendersMax) {
                    found_.complete = false;
                } else {
                    finder_.add(lock_node_of(std::move(node)));
                }
            }
        }
    }

    asio::awaitable<void> scan_parents(std::size_t queues_max) {
        std::map<std::string, std::size_t> parents;  // path -> number of children
        for (std::optional next = znode::Slot{0}; next;) {
            auto query = [identities = identities_, from = *next](server::QueryContext& context) {
                return context.core().inspect().parents_of_named(is_persistent_recipe_name, from, kLookedAtPerQuery,
                                                                 identities);
            };
            auto slice = co_await ask(queries_, std::move(query));
            note(slice);
            next = slice.next;
            for (auto& node : slice.nodes) {
                if (!is_searched(node.path)) continue;
                parents.emplace(std::move(node.path), static_cast<std::size_t>(node.stat.num_children));
                if (parents.size() <= queues_max) continue;
                parents.erase(std::prev(parents.end()));
                ++found_.queues_unlisted;
            }
        }
        for (const auto& [path, children] : parents) {
            const auto listed = co_await scan_children(path, FoundLocks::kEntriesMax / parents.size());
            if (listed) finder_.set_unlisted(path, children - std::min(children, *listed));
        }
    }

    /// Returns the number of children listed if the list is truncated. Skips ephemerals, which were already added.
    asio::awaitable<std::optional<std::size_t>> scan_children(std::string path, std::size_t max) {
        std::size_t listed = 0;
        core::WalkQuery query{.below = std::move(path)};
        do {
            query.nodes_max = std::min(kSliceNodes, max - listed);
            auto walk = [query, identities = identities_](server::QueryContext& context) {
                return context.core().inspect().walk(query, identities);
            };
            auto slice = co_await ask(queries_, std::move(walk));
            listed += slice.nodes.size();
            query.cursor = std::move(slice.next);
            for (auto& node : slice.nodes)
                if (node.kind != znode::Kind::kEphemeral) finder_.add(lock_node_of(std::move(node)));
        } while (!query.cursor.empty() && listed < max);
        found_.looked_at += listed;
        co_return query.cursor.empty() ? std::nullopt : std::optional(listed);
    }

    server::Queries& queries_;
    const std::vector<wire::Id> identities_;
    const TenantGrants& grants_;
    const bool own_tenants_only_;
    const bool counts_all_;
    const std::string below_;
    LockFinder finder_;
    FoundLocks found_;
};

// --- response --------------------------------------------------------------------------------------------------------

constexpr std::size_t kEntriesShown = 100;       // per lock, for holders and for waiters
constexpr std::size_t kEntriesShownMax = 5'000;  // over all locks; further ones lack their data and clients
constexpr std::size_t kCyclesShown = 100;
/// Shorter than a preview, so that truncation can be detected.
constexpr std::size_t kDataShown = NodePreview::kBytesMax - 4;
constexpr std::chrono::milliseconds kAgeMax{1000};
constexpr std::size_t kAnswersMax = 16;

class ResponseCache {
public:
    [[nodiscard]] static std::string key(const Call& call) {
        auto key = json::array({call.caller.user});
        for (const auto& [name, value] : call.request.query) key.push_back({name, value});
        for (const auto& id : call.caller.identities) key.push_back({id.scheme, id.id, nullptr});
        return json_text(key);
    }
    [[nodiscard]] const http::Response* find(const std::string& key) {
        std::erase_if(cached_, [now = Clock::now()](const Cached& cached) { return now - cached.at >= kAgeMax; });
        const auto found = std::ranges::find(cached_, key, &Cached::key);
        return found == cached_.end() ? nullptr : &found->response;
    }
    void insert(std::string key, http::Response response) {
        cached_.push_back({std::move(key), std::move(response), Clock::now()});
        std::size_t bytes = 0;
        for (const auto& cached : cached_) bytes += cached.response.body.size();
        for (; cached_.size() > kAnswersMax || (cached_.size() > 1 && bytes > kPageWorkBytes); cached_.pop_front())
            bytes -= cached_.front().response.body.size();
    }

private:
    struct Cached {
        std::string key;
        http::Response response;
        Clock::time_point at;
    };
    std::deque<Cached> cached_;
};

/// Information that the node names do not contain.
struct LockDetails {
    std::map<std::string, NodePreview> nodes;
    FoundClients clients;
    std::set<std::string> in_cycles;
};

/// Null if unknown. A reader does not wait for earlier readers, so it may hold the lock before it is first in line.
json held_since(const LockView& lock, const LockEntry& holder, const NodePreview& node) {
    if (holder.node.czxid == Zxid{}) return nullptr;
    const bool made_when_granted =
        lock.kind == LockKind::kQueue || (lock.kind == LockKind::kSemaphore && lock.layout == "kazoo");
    if (made_when_granted || node.first_in_line_since == WallTime{holder.node.ctime_ms}) return holder.node.ctime_ms;
    if (!node.first_in_line_since || holder.mode == LockEntry::Mode::kRead || lock.kind == LockKind::kSemaphore)
        return nullptr;
    return std::to_underlying(*node.first_in_line_since);
}

json entries_json(const LockView& lock, const std::vector<LockEntry>& entries, const LockDetails& details) {
    const bool grants = &entries == &lock.holders && lock.kind != LockKind::kBarrier && lock.kind != LockKind::kQueue;
    auto list = json::array();
    for (const auto& entry : std::span(entries).first(std::min(entries.size(), kEntriesShown))) {
        const auto& node = entry.node;
        const auto found = details.nodes.find(node.path);
        const auto seen = found == details.nodes.end() ? NodePreview{} : found->second;
        json object{{"name", znode::base_name(node.path)},
                    {"path", node.path},
                    {"session", node.session == SessionId::kNone ? json() : json(hex(node.session))},
                    {"since_ms", node.czxid == Zxid{} ? json() : json(node.ctime_ms)},
                    {"held_since_ms", &entries == &lock.holders ? held_since(lock, entry, seen) : json()},
                    {"fencing_token", grants && node.czxid != Zxid{} ? json(std::to_string(node.czxid.value)) : json()},
                    {"data", seen.data ? json(encode_value(*seen.data, Format::kAuto, kDataShown).value) : json()},
                    {"mode", nullptr}};
        if (entry.mode == LockEntry::Mode::kRead) object["mode"] = "read";
        if (entry.mode == LockEntry::Mode::kWrite) object["mode"] = "write";
        put_client(object, details.clients.find(node.session));
        list.push_back(std::move(object));
    }
    return list;
}

json lock_json(const LockView& lock, const LockDetails& details) {
    return {{"path", lock.path},
            {"kind", name_of(lock.kind)},
            {"layout", lock.layout},
            {"limit", lock.limit ? json(*lock.limit) : json()},
            {"deadlock", details.in_cycles.contains(lock.path)},
            {"holders", entries_json(lock, lock.holders, details)},
            {"holders_total", lock.holders.size()},
            {"waiting", entries_json(lock, lock.waiting, details)},
            {"waiting_total", lock.waiting.size() + lock.unlisted}};
}

json cycles_json(const std::vector<WaitCycle>& cycles) {
    auto list = json::array();
    for (const auto& cycle : std::span(cycles).first(std::min(cycles.size(), kCyclesShown))) {
        auto& steps = list.emplace_back(json::array());
        for (const auto& [session, lock] : cycle) steps.push_back({{"session", hex(session)}, {"waits_for", lock}});
    }
    return list;
}

asio::awaitable<LockDetails> details_of(Services& services, const Caller& caller, std::vector<ServerId> servers,
                                        const std::vector<LockView>& locks) {
    std::vector<std::string> paths;
    std::set<SessionId> sessions;
    for (const auto& lock : locks) {
        for (const auto* entries : {&lock.holders, &lock.waiting}) {
            for (const auto& entry : std::span(*entries).first(std::min(entries->size(), kEntriesShown))) {
                paths.push_back(entry.node.path);
                sessions.insert(entry.node.session);
            }
        }
        if (paths.size() > kEntriesShownMax) break;
    }
    LockDetails details;
    details.nodes = co_await preview_nodes(services.queries, caller.identities, std::move(paths));
    const ClientsRequest request{.sessions = {sessions.begin(), sessions.end()}};
    details.clients = co_await find_clients(services.members, std::move(servers), request);
    co_return details;
}

bool involves(const LockView& lock, SessionId session) {
    const auto is_its = [&](const LockEntry& entry) { return entry.node.session == session; };
    return std::ranges::any_of(lock.holders, is_its) || std::ranges::any_of(lock.waiting, is_its);
}

asio::awaitable<http::Response> get_locks(Services& services, std::shared_ptr<ResponseCache> cache, TeamTurns& turns,
                                          Call call) {
    const auto grants = co_await reading_grants_of(services.queries, call.caller);
    Parameters parameters(call.request);
    const auto below = parameters.text("below").value_or("/");
    const auto limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    const auto of = parameters.text("session");
    const auto session = of ? session_parameter(*of) : SessionId::kNone;
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    const bool is_team = call.caller.role == AccessRole::kApplication;
    if (is_team && !grants.covering(below) && !(znode::valid_path(below) && grants.has_below(below)))
        fail_without_grant(call.caller, AccessRole::kReader, wire::kRead);

    auto key = ResponseCache::key(call);
    if (const auto* cached = cache->find(key); cached && !call.linearizable) co_return *cached;

    http::Permit turn;
    if (is_team) turn = co_await turns.take(call);
    LockSearch search(services.queries, call.caller, grants, below);
    auto found = co_await search.run(limit);
    if (found.error != wire::ErrorCode::kOk) co_return error_reply(found.error, below);
    auto& locks = found.locks;
    const auto cycles = find_wait_cycles(locks);
    if (of) std::erase_if(locks, [&](const LockView& lock) { return !involves(lock, session); });
    const auto total = locks.size() + (of ? 0 : found.queues_unlisted);
    locks.resize(std::min(locks.size(), limit));
    auto details = co_await details_of(services, call.caller, servers, locks);
    for (const auto& cycle : cycles)
        for (const auto& step : cycle) details.in_cycles.insert(step.lock);

    json body{
        {"locks", json::array()},       {"total", total},
        {"scanned", found.looked_at},   {"complete", found.complete && !found.hidden_by_acls && locks.size() == total},
        {"rings", cycles_json(cycles)}, {"rings_total", cycles.size()}};
    put_hidden(body, found.hidden_by_acls);
    put_missing(body, details.clients.missing);
    for (const auto& lock : locks) body["locks"].push_back(lock_json(lock, details));
    auto response = json_reply(body);
    auto cached = response;
    if (!services.config.ensemble)
        cached.headers.emplace_back(kStaleHeader, "unconfirmed");  // or else the gate says so
    cache->insert(std::move(key), std::move(cached));
    co_return response;
}

}  // namespace

void add_lock_routes(Router& router, Services& services) {
    const auto cache = std::make_shared<ResponseCache>();
    const auto turns = std::make_shared<TeamTurns>(TeamTurns::Lines::kOnePerCaller);
    router.add_list(kScanWorkBytes,
                    reading_state({"GET", "/api/v1/locks", kReadsNodes, [&services, cache, turns](Call call) {
                                       return get_locks(services, cache, *turns, std::move(call));
                                   }}));
}

}  // namespace zabd::admin
