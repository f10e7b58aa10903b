// GET /api/v1/watches: watches by path or by session. Each member knows those of its own clients.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/client_info.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using nlohmann::json;

constexpr std::size_t kWatchesPerQuery = 500;     // watches per query
constexpr std::size_t kWatchesReadMax = 200'000;  // watches read per request and member
constexpr std::size_t kWatchersListedMax = 1000;  // listed per path

struct WatchFilter {
    std::int64_t limit = 0;
    std::string below = "/";
    SessionId session = SessionId::kNone;  // kNone: all
    PathVisibility visibility{};

    static void fields(auto& self, auto&& visit) { visit(self.limit, self.below, self.session, self.visibility); }
};

bool reaches_into(const core::WatchView& watch, std::string_view subtree) {
    const auto is_deep = [](znode::WatchKind kind) {
        return kind == znode::WatchKind::kPersistentRecursive || kind == znode::WatchKind::kFeed;
    };
    return znode::is_at_or_below(watch.path, subtree) ||
           (znode::is_at_or_below(subtree, watch.path) && std::ranges::any_of(watch.kinds, is_deep));
}

/// Reads this server's watches in slices. Paths are redacted before filtering, so that no filter reveals a hidden one.
class WatchReader {
public:
    WatchReader(server::Queries& queries, WatchFilter wanted, core::WatchCursor from)
        : queries_(queries), wanted_(std::move(wanted)), next_(from) {}

    /// Reads the next `max` watches, and returns those that match the filter.
    asio::awaitable<std::vector<core::WatchView>> read(std::size_t max) {
        auto query = [wanted = wanted_, from = *next_, max](server::QueryContext& context) {
            return slice(context.core(), wanted, from, max);
        };
        auto answer = co_await ask(queries_, std::move(query));
        read_ += max;
        next_ = answer.next;
        total_ = static_cast<std::int64_t>(answer.total);
        std::erase_if(answer.watches, [&](const auto& watch) { return !reaches_into(watch, wanted_.below); });
        co_return std::move(answer.watches);
    }
    [[nodiscard]] bool has_more() const { return next_ && read_ < kWatchesReadMax; }
    [[nodiscard]] const std::optional<core::WatchCursor>& next() const { return next_; }
    /// The number of all watches, ignoring the filter.
    [[nodiscard]] std::int64_t total() const { return total_; }

private:
    static core::WatchesAnswer slice(const core::Core& core, const WatchFilter& wanted, core::WatchCursor from,
                                     std::size_t max) {
        const bool of_one = wanted.session != SessionId::kNone;
        if (of_one) {
            const auto session = core.inspect().session(wanted.session);
            if (!session || !session->connection) return {.total = core.inspect().status().watches};
            if (from.connection != *session->connection) from = {.connection = *session->connection};
        }
        auto answer = core.inspect().watches_page(from, max);
        if (of_one) {
            std::erase_if(answer.watches, [&](const auto& watch) { return watch.connection != from.connection; });
            if (answer.next && answer.next->connection != from.connection) answer.next.reset();
        }
        wanted.visibility.redact(core, answer.watches, &core::WatchView::path);
        return answer;
    }

    server::Queries& queries_;
    const WatchFilter wanted_;
    std::optional<core::WatchCursor> next_;
    std::size_t read_ = 0;
    std::int64_t total_ = 0;
};

// --- by path ---------------------------------------------------------------------------------------------------------

struct Watcher {
    SessionId session = SessionId::kNone;
    std::vector<std::string> kinds{};

    static void fields(auto& self, auto&& visit) { visit(self.session, self.kinds); }
};
struct WatchedPath {
    std::string path;
    std::int64_t total = 0;
    std::vector<Watcher> listed{};

    static void fields(auto& self, auto&& visit) { visit(self.path, self.total, self.listed); }
};
struct ByPath {
    static constexpr Topic kTopic = Topic::kWatchesByPath;
    struct Answer {
        std::int64_t total = 0;
        bool complete = true;
        std::vector<WatchedPath> paths{};  // the first ones, and one more than the limit

        static void fields(auto& self, auto&& visit) { visit(self.total, self.complete, self.paths); }
    };
    WatchFilter wanted;
    std::string from;

    static void fields(auto& self, auto&& visit) { visit(self.wanted, self.from); }
};

/// The core orders watches by connection, so each page reads all of them; only one page is kept in memory.
asio::awaitable<ByPath::Answer> answer_by_path(server::Queries& queries, ByPath request) {
    std::map<std::string, WatchedPath> paths;
    WatchReader reader(queries, request.wanted, {});
    while (reader.has_more()) {
        const auto watches = co_await reader.read(kWatchesPerQuery);
        for (const auto& watch : watches) {
            if (watch.path < request.from) continue;
            auto& watched = paths.try_emplace(watch.path, WatchedPath{watch.path}).first->second;
            ++watched.total;
            if (watched.listed.size() < kWatchersListedMax) watched.listed.push_back({watch.session, kinds_of(watch)});
            if (std::ssize(paths) - 1 > request.wanted.limit) paths.erase(std::prev(paths.end()));
        }
    }
    ByPath::Answer answer{.total = reader.total(), .complete = !reader.next()};
    for (auto& [path, watched] : paths) answer.paths.push_back(std::move(watched));
    co_return answer;
}

json merged_by_path(const Gathered<ByPath::Answer>& gathered, std::int64_t limit) {
    struct Merged {
        json listed = json::array();
        std::int64_t total = 0;
    };
    std::map<std::string_view, Merged> paths;
    std::int64_t total = 0;
    bool complete = true;
    for (const auto& [server, answer] : gathered.answers) {
        total += answer.total;
        complete = complete && answer.complete;
        for (const auto& watched : answer.paths) {
            auto& merged = paths[watched.path];
            merged.total += watched.total;
            for (const auto& [session, kinds] : watched.listed)
                if (merged.listed.size() < kWatchersListedMax)
                    merged.listed.push_back(
                        {{"session", hex(session)}, {"server", std::to_underlying(server)}, {"kinds", kinds}});
        }
    }
    json body{{"total", total}, {"complete", complete}, {"paths", json::array()}, {"next", nullptr}};
    for (auto& [path, merged] : paths) {
        if (std::ssize(body["paths"]) == limit) {
            body["next"] = path;
            break;
        }
        body["paths"].push_back(
            {{"path", path}, {"watchers", std::move(merged.listed)}, {"watchers_total", merged.total}});
    }
    put_missing(body, gathered.missing);
    return body;
}

// --- by session ------------------------------------------------------------------------------------------------------

/// A cursor over all members, in the order of their ids. As text: "server-connection-offset".
struct WatchPosition {
    std::int64_t server = 0;
    std::int64_t connection = 0;
    std::int64_t offset = 0;

    static void fields(auto& self, auto&& visit) { visit(self.server, self.connection, self.offset); }
};

std::string text_of(const WatchPosition& place) {
    return fmt::format("{}-{}-{}", place.server, place.connection, place.offset);
}

WatchPosition parse_watch_position(std::string_view text) {
    if (text.empty()) return {};
    const auto server = take_number_before<std::int64_t>('-', text).value_or(-1);
    const auto connection = take_number_before<std::int64_t>('-', text).value_or(-1);
    const auto offset = parse_number<std::int64_t>(text).value_or(-1);
    if (server < 0 || connection < 0 || offset < 0) throw BadRequest{kBadCursor};
    return {.server = server, .connection = connection, .offset = offset};
}

struct WatchingSession {
    SessionId session = SessionId::kNone;
    std::vector<WatchInfo> watches{};

    static void fields(auto& self, auto&& visit) { visit(self.session, self.watches); }
};
struct BySession {
    static constexpr Topic kTopic = Topic::kWatchesBySession;
    struct Answer {
        std::int64_t total = 0;
        std::int64_t listed = 0;
        bool more = false;
        WatchPosition next{};
        std::vector<WatchingSession> sessions{};

        static void fields(auto& self, auto&& visit) {
            visit(self.total, self.listed, self.more, self.next, self.sessions);
        }
    };
    WatchFilter wanted;
    WatchPosition from;

    static void fields(auto& self, auto&& visit) { visit(self.wanted, self.from); }
};

/// The limit applies to watches, not sessions, because a session can have any number of watches.
asio::awaitable<BySession::Answer> answer_by_session(Services& services, BySession request) {
    const std::int64_t self = std::to_underlying(services.members.self());
    const auto from = request.from.server == self ? request.from : WatchPosition{};
    const auto limit = self < request.from.server ? 0 : request.wanted.limit;  // then only its total is wanted
    WatchReader reader(
        services.queries, request.wanted,
        {ConnectionId{static_cast<std::uint64_t>(from.connection)}, static_cast<std::size_t>(from.offset)});
    BySession::Answer answer;
    do {
        const auto remaining = static_cast<std::size_t>(limit - answer.listed);
        const auto watches = co_await reader.read(std::min(kWatchesPerQuery, remaining));
        for (const auto& watch : watches) {
            ++answer.listed;
            if (answer.sessions.empty() || answer.sessions.back().session != watch.session)
                answer.sessions.push_back({watch.session});
            answer.sessions.back().watches.push_back({watch.path, kinds_of(watch)});
        }
    } while (reader.has_more() && answer.listed < limit);
    answer.total = reader.total();
    if (const auto& next = reader.next(); next && limit != 0) {
        answer.more = true;
        answer.next = {self, static_cast<std::int64_t>(next->connection), static_cast<std::int64_t>(next->offset)};
    }
    co_return answer;
}

json merged_by_session(const Gathered<BySession::Answer>& gathered, std::int64_t limit) {
    json body{{"complete", true}, {"sessions", json::array()}, {"next", nullptr}};
    std::int64_t total = 0;
    std::int64_t listed = 0;
    for (const auto& [server, answer] : gathered.answers) {
        total += answer.total;
        if (body["next"].is_null() && listed + answer.listed > limit)
            body["next"] = text_of(WatchPosition{.server = std::to_underlying(server)});
        if (!body["next"].is_null()) continue;
        listed += answer.listed;
        for (const auto& [session, watches] : answer.sessions) {
            auto list = json::array();
            for (const auto& [path, kinds] : watches) list.push_back({{"path", path}, {"kinds", kinds}});
            body["sessions"].push_back(
                {{"session", hex(session)}, {"server", std::to_underlying(server)}, {"watches", std::move(list)}});
        }
        if (!answer.more) continue;
        body["next"] = text_of(answer.next);
        body["complete"] = answer.listed == limit;
    }
    body["total"] = total;
    put_missing(body, gathered.missing);
    return body;
}

// --- the route -------------------------------------------------------------------------------------------------------

asio::awaitable<http::Response> get_watches(Services& services, Call call) {
    Parameters parameters(call.request);
    const auto by = parameters.text("by").value_or("path");
    if (by != "path" && by != "session") throw BadRequest{"the parameter by must be path or session"};
    WatchFilter wanted{.limit = parameters.number("limit", 1, kPageMax).value_or(kPageDefault),
                       .below = parameters.text("below").value_or("/"),
                       .visibility = PathVisibility::of(call.caller)};
    if (!znode::valid_path(wanted.below)) throw BadRequest{wanted.below + ": not a valid path"};
    if (const auto session = parameters.text("session")) wanted.session = session_parameter(*session);
    const auto cursor = parameters.text("cursor").value_or("");
    const auto servers = services.members.select(parameters.text("servers"));
    parameters.finish();
    json body;
    if (by == "path") {
        const ByPath request{wanted, cursor};
        const auto gathered = co_await services.members.ask(servers, request);
        body = merged_by_path(gathered, wanted.limit);
    } else {
        const BySession request{wanted, parse_watch_position(cursor)};
        const auto gathered = co_await services.members.ask(servers, request);
        body = merged_by_session(gathered, wanted.limit);
    }
    const bool hidden = co_await is_hidden(services.queries, wanted.visibility, wanted.below);
    put_hidden(body, hidden);
    co_return json_reply(body);
}

}  // namespace

void add_watch_routes(Router& router, Services& services) {
    services.members.serve<ByPath>(
        [&services](ByPath request) { return answer_by_path(services.queries, std::move(request)); });
    services.members.serve<BySession>(
        [&services](BySession request) { return answer_by_session(services, std::move(request)); });
    router.add_list(kScanWorkBytes, {"GET", "/api/v1/watches", AccessRole::kReader,
                                     [&services](Call call) { return get_watches(services, std::move(call)); }});
}

}  // namespace zabd::admin
