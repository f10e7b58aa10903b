// GET /api/v1/locks: holders and waiters of all locks below a path, with their clients.
//
// Cost      The answer is cached for kAgeMax for the same caller and question.
#include "admin/api/lock_search.hpp"
#include "admin/api/sessions.hpp"
#include "admin/body.hpp"
#include "admin/client_info.hpp"
#include "admin/locks/wait_cycles.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "znode/path.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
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

constexpr std::size_t kEntriesShown = 100;       // per lock, for holders and for waiters
constexpr std::size_t kEntriesShownMax = 5'000;  // over all locks; further ones lack their data and clients
constexpr std::size_t kCyclesShown = 100;
/// Less than a glimpse has, so that a cut is visible.
constexpr std::size_t kDataShown = NodePreview::kBytesMax - 4;
constexpr std::chrono::milliseconds kAgeMax{1000};
constexpr std::size_t kAnswersMax = 16;

class ResponseCache {
public:
    [[nodiscard]] static std::string key(const Call& call) {
        auto key = json::array({call.caller.user});
        for (const auto& [name, value] : call.request.query) key.push_back({name, value});
        for (const auto& id : call.caller.identities) key.push_back({id.scheme, id.id, nullptr});
        return key.dump(-1, ' ', false, json::error_handler_t::replace);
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

/// What the names of the nodes do not tell.
struct LockDetails {
    std::map<std::string, NodePreview> nodes;
    FoundClients clients;
    std::set<std::string> in_cycles;
};

/// A reader has not waited for the readers before it, so its place in the line does not tell.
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

asio::awaitable<http::Response> get_locks(Services& services, std::shared_ptr<ResponseCache> cache, Call call) {
    Parameters parameters(call.request);
    const auto below = parameters.text("below").value_or("/");
    const auto limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    const auto of = parameters.text("session");
    const auto session = of ? session_parameter(*of) : SessionId::kNone;
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    auto key = ResponseCache::key(call);
    if (const auto* cached = cache->find(key)) co_return *cached;

    auto found = co_await search_locks(services.queries, call.caller, below, limit);
    if (found.error != wire::ErrorCode::kOk) co_return error_reply(found.error, below);
    auto& locks = found.locks;
    const auto cycles = find_wait_cycles(locks);
    if (of) std::erase_if(locks, [&](const LockView& lock) { return !involves(lock, session); });
    const auto total = locks.size() + (of ? 0 : found.queues_unlisted);
    locks.resize(std::min(locks.size(), limit));
    auto details = co_await details_of(services, call.caller, servers, locks);
    for (const auto& cycle : cycles)
        for (const auto& step : cycle) details.in_cycles.insert(step.lock);

    json body{{"locks", json::array()},       {"total", total},
              {"scanned", found.looked_at},   {"complete", found.complete && locks.size() == total},
              {"rings", cycles_json(cycles)}, {"rings_total", cycles.size()}};
    put_missing(body, details.clients.missing);
    for (const auto& lock : locks) body["locks"].push_back(lock_json(lock, details));
    auto response = json_reply(body);
    cache->insert(std::move(key), response);
    co_return response;
}

}  // namespace

void add_lock_routes(Router& router, Services& services) {
    const auto cache = std::make_shared<ResponseCache>();
    router.add_list(kScanWorkBytes, {"GET", "/api/v1/locks", AccessRole::kReader, [&services, cache](Call call) {
                                         return get_locks(services, cache, std::move(call));
                                     }});
}

}  // namespace zabd::admin
