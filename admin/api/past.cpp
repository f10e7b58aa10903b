// GET /api/v1/past: a subtree at an earlier point in time, and its changes since. POST /api/v1/undo: reverts them.
// GET /api/v1/changelog: only the changes, as far back as they are known.
//
// Reading an earlier state bypasses ACLs, like a backup. An undo writes with the caller's permissions. So these
// routes are for operators, and within a tenant for its managers (auth/tenant_grants.hpp). Teams take turns, on a thread
// and with a part of the memory that leave operators free to work.
#include "admin/api/audit.hpp"
#include "admin/api/tree_reads.hpp"
#include "admin/api/tree_transfers.hpp"
#include "admin/auth/tenant_grants.hpp"
#include "admin/body.hpp"
#include "admin/caller_sessions.hpp"
#include "admin/data_jobs.hpp"
#include "admin/json_text.hpp"
#include "admin/node_json.hpp"
#include "admin/node_values.hpp"
#include "admin/read_gate.hpp"
#include "admin/team_turns.hpp"
#include "base/text.hpp"
#include "client/error.hpp"
#include "ops/past/changelog.hpp"
#include "ops/past/undo.hpp"
#include "server/data/archive_stores.hpp"
#include "server/data/data_access.hpp"
#include "storage/backup/catalog.hpp"
#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::admin {
namespace {

using nlohmann::json;

constexpr std::size_t kPastBytesMax = 64 << 20;
constexpr std::size_t kDifferencesMax = 1000;
constexpr std::size_t kDifferenceBytesMax = 4096;  // of each node's data

/// Memory holds several copies of a subtree: the tree, its old state, its current state, and the response or plan.
constexpr std::size_t kPastCopies = 4;

/// What a request may read of the past, and with what.
struct PastAccess {
    DataJobs& jobs;
    std::size_t bytes_max = 0;
    std::string top{znode::kRootPath};  // nothing above it is shown
    Zxid earliest{};
    http::Permit turn{};
};

backup::RecoveryTarget target_in(const std::string& text) {
    const auto target = backup::parse_target(text, backup::wall_clock());
    if (!target) throw BadRequest{target.error().where};
    return *target;
}

/// Blocks. Without a target: an hour ago, or as far back as the archive reaches.
/// With `begin_ms`, a time before the archive means its beginning, whose time is then stored there.
Result<ops::past::Past> read_past_from(const backup::HistoryChain* archive, backup::Source& source,
                                       ops::past::PastQuery query, json* begin_ms) {
    const bool given = query.target.zxid || query.target.time_ms;
    if (!given) query.target = target_in("1h");
    const bool too_early =
        archive != nullptr && !query.target.zxid && archive->names().front().time_ms > query.target.time_ms;
    if (too_early && (!given || begin_ms != nullptr)) query.target = {.zxid = archive->names().front().zxid};
    if (too_early && begin_ms != nullptr) *begin_ms = archive->names().front().time_ms;
    query.moves_to_earliest = !given || (too_early && begin_ms != nullptr);
    return ops::past::read_past_subtree(query, archive, &source);
}

/// Gives `work` the server's own branch in the archive, or nullptr, and its transaction log.
template <class T>
Result<T> read_own_past(Services& services,
                        const std::function<Result<T>(const backup::HistoryChain*, backup::Source&)>& work) {
    const auto source = services.data.source(0);  // first, to retain the log from the archive's end on
    const auto store = server::open_own_archive(services.config, services.data.stopping());
    if (!store) return work(nullptr, *source);
    const backup::LiveArchive archive{*store};
    return archive.read([&](const backup::Catalog& catalog) -> Result<T> {
        const auto present = ZABD_TRY(source->present());  // after the listing, so that it includes all our files
        const auto own =
            catalog.files_of(present.lineage, backup::committed_branch(present.timelines, present.point.zxid));
        if (!own) return work(nullptr, *source);
        const backup::HistoryChain line(catalog, *own);
        return work(&line, *source);
    });
}

boost::asio::awaitable<Result<ops::past::Past>> read_past(Services& services, const PastAccess& access,
                                                          ops::past::PastQuery query,
                                                          std::shared_ptr<json> begin_ms = nullptr) {
    query.bytes_max = access.bytes_max;
    query.earliest = access.earliest;
    return access.jobs.run([&services, query, begin_ms, top = access.top] {
        auto past = read_own_past<ops::past::Past>(services, [&](const auto* archive, auto& source) {
            return read_past_from(archive, source, query, begin_ms.get());
        });
        if (!past) return past;
        const auto is_above = [&](const auto& node) { return !znode::is_at_or_below(node.path, top); };
        std::erase_if(past->ancestors, is_above);
        std::erase_if(past->counters, is_above);
        return past;
    });
}

/// Sets the user of each change that an audit log has.
boost::asio::awaitable<Authors> add_authors(Services& services, const std::string& path,
                                            std::vector<ops::past::PastChange>& changes) {
    std::set<Zxid> zxids;
    for (const auto& change : changes) zxids.insert(change.zxid);
    auto authors = co_await find_authors(services, path, std::move(zxids));
    for (auto& change : changes)
        if (const auto author = authors.by_zxid.find(change.zxid); author != authors.by_zxid.end())
            change.user = author->second.user;
    co_return authors;
}

json past_node_json(const ops::past::PastNode* node) {
    if (node == nullptr) return nullptr;
    return {{"data", parse_json(data_text(node->data, {Format::kAuto, kDifferenceBytesMax}))},
            {"acl", parse_json(acl_text(node->acl))},
            {"ephemeral", node->stat.ephemeral_owner != 0}};
}

json past_json(const ops::past::Past& past, const Authors& authors, bool grouped) {
    auto changes = json::array();
    for (const auto& change : past.changes) {
        const auto author = authors.by_zxid.find(change.zxid);
        const bool known = author != authors.by_zxid.end();
        changes.push_back({{"zxid", hex(change.zxid)},
                           {"time_ms", change.time_ms},
                           {"session", hex(change.session)},
                           {"user", change.user.empty() ? json() : json(change.user)},
                           {"server", known ? json(std::to_underlying(author->second.server)) : json()},
                           {"operation", change.operation},
                           {"path", change.path}});
        if (!grouped) continue;
        changes.back()["zxid_before"] = hex(Zxid{change.zxid_first.value - 1});
        changes.back()["nodes"] = change.nodes;
        if (change.operation == "delete") changes.back()["czxid"] = hex(change.czxid);
    }
    const auto all = ops::past::differences(past.nodes, past.nodes_end);
    auto differences = json::array();
    for (const auto& one : std::span(all).first(std::min(all.size(), kDifferencesMax)))
        differences.push_back({{"path", one.path()},
                               {"what", one.what()},
                               {"then", past_node_json(one.then)},
                               {"now", past_node_json(one.now)}});
    json body{{"zxid", hex(past.zxid)},     {"zxid_end", hex(past.zxid_end)},
              {"changes", changes},         {"changes_total", past.changes_total},
              {"differences", differences}, {"differences_total", all.size()}};
    put_missing(body, authors.missing);
    return body;
}

boost::asio::awaitable<http::Response> get_past(Services& services, PastAccess access, Call call) {
    Parameters parameters(call.request);
    ops::past::PastQuery query{.path = znode_path(call),
                               .shallow = parameters.flag("shallow"),
                               .with_changes = !parameters.flag("no_changes"),
                               .grouped = parameters.flag("grouped")};
    if (const auto at = parameters.text("at")) query.target = target_in(*at);
    const bool binary = parameters.flag("binary");
    parameters.finish();
    if (!binary && !query.with_changes) throw BadRequest{"no_changes needs binary"};
    if (binary && query.grouped) throw BadRequest{"grouped and binary exclude each other"};
    // The binary format cannot say that the time was clamped to the start of the archive.
    const auto begin_ms = binary ? nullptr : std::make_shared<json>();
    auto past = co_await read_past(services, access, query, begin_ms);
    if (!past) co_return error_reply(past.error());
    const auto authors = co_await add_authors(services, query.path, past->changes);
    if (!binary) {
        auto answer = past_json(*past, authors, query.grouped);
        answer["archive_begin_ms"] = *begin_ms;
        co_return json_reply(answer);
    }
    http::Response response;
    response.content_type = "application/octet-stream";
    response.body = wire::encoded(*past);
    co_return response;
}

boost::asio::awaitable<http::Response> get_changelog(Services& services, PastAccess access, Call call) {
    Parameters parameters(call.request);
    ops::past::ChangelogQuery query{.path = znode_path(call),
                                    .with_values = parameters.flag("data"),
                                    .bytes_max = access.bytes_max,
                                    .earliest = access.earliest};
    if (const auto since = parameters.text("since")) query.since = target_in(*since);
    if (const auto until = parameters.text("until")) query.until = target_in(*until);
    query.limit = static_cast<std::size_t>(parameters.number("limit", 1, kPageMax).value_or(kPageDefault));
    parameters.finish();
    const auto read = [&services, query] {
        return read_own_past<ops::past::Changelog>(
            services, [&](const auto* archive, auto& source) { return read_changelog(query, archive, &source); });
    };
    auto log = co_await access.jobs.run(read);
    if (!log) co_return error_reply(log.error());
    const auto authors = co_await add_authors(services, query.path, log->changes);
    auto answer = changelog_json(*log);
    put_missing(answer, authors.missing);
    co_return json_reply(answer);
}

http::Response undo_failure_reply(const ops::past::UndoFailure& failed) {
    const bool too_large = failed.error == client::Errc::kRequestTooLarge;
    return failure_with_effect(failed.error, failed.path, failed.effect + (too_large ? ". Set in_parts" : ""));
}

boost::asio::awaitable<http::Response> post_undo(Services& services, PastAccess access, Call call) {
    Parameters(call.request).finish();
    Body body(call.request.body);
    const auto to = body.text("to");
    const auto seen = body.text("unchanged_since");
    const auto mode = body.flag("in_parts") == true ? ops::past::UndoMode::kInParts : ops::past::UndoMode::kAtomic;
    body.finish();
    if (!to) throw BadRequest{"to is missing"};
    const ops::past::PastQuery query{.path = znode_path(call), .target = target_in(*to)};
    const auto past = co_await read_past(services, access, query);
    if (!past) co_return error_reply(past.error());
    std::optional<ops::past::UndoPlan> shown;
    if (seen) {
        const ops::past::PastQuery later{.path = query.path, .target = target_in(*seen), .with_changes = false};
        const auto was = co_await read_past(services, access, later);
        if (!was) co_return error_reply(was.error());
        auto then = past->nodes;
        then.insert(then.end(), past->ancestors.begin(), past->ancestors.end());  // the undo may have to recreate them
        shown = ops::past::plan_undo(std::move(then), was->nodes, {});
    }

    access.turn.reset();  // the tenant's own limits pace the rest
    const auto writer = co_await services.sessions.shared_only(call);
    const auto plan = co_await ops::past::prepare_undo(*writer, query.path, *past);
    if (!plan) co_return undo_failure_reply(plan.error());
    if (const auto path = shown ? plan->first_not_in(*shown) : std::nullopt)
        co_return error_reply(409, "BadVersion", *path + " was written meanwhile; nothing was changed");
    const auto failed = co_await ops::past::write_undo(*writer, *plan, mode, transaction_bounds(services));
    if (failed) co_return undo_failure_reply(*failed);
    const json answer{{"zxid", hex(past->zxid)}, {"steps", plan->steps.size()}, {"notes", plan->notes}};
    co_return json_reply(answer);
}

struct PastWorkers {
    DataJobs of_operators;
    DataJobs of_teams;
    TeamTurns turns{TeamTurns::Lines::kOneForAll};
};

/// Throws RequestFailed unless the caller manages the tenant that has the path.
boost::asio::awaitable<void> confine_to_tenant(Services& services, const Call& call, PastAccess& access) {
    const auto grants = co_await grants_of(services.queries, call.caller);
    const auto* tenant = grants.covering(znode_path(call));
    if (!tenant || !tenant->second.managed_since) fail_without_grant(call.caller, AccessRole::kOperator, wire::kAdmin);
    access.top = tenant->first;
    access.earliest = tenant->second.managed_since->zxid;
}

boost::asio::awaitable<http::Response> answer_past(Services& services, PastWorkers& workers, decltype(&get_past) answer,
                                                   Call call) {
    const bool is_team = call.caller.role != AccessRole::kOperator;
    const auto share = call.request.memory->bytes_max() / 3 * (is_team ? 1 : 2);
    PastAccess access{is_team ? workers.of_teams : workers.of_operators, std::min(kPastBytesMax, share / kPastCopies)};
    if (is_team) {
        co_await confine_to_tenant(services, call, access);  // only managers may stand in line
        access.turn = co_await workers.turns.take(call);
        co_await services.gate.confirm();  // the grant may have been revoked meanwhile, or at another member
        co_await confine_to_tenant(services, call, access);
    }
    const bool undoes = call.request.method == "POST";
    if (auto refusal =
            check_data_access(services, call, (undoes ? "reverts " : "reads the history of ") + znode_path(call)))
        co_return std::move(*refusal);
    co_await call.request.memory->reserve(kPastCopies * access.bytes_max);
    auto task = answer(services, std::move(access), std::move(call));
    co_return co_await std::move(task);
}

}  // namespace

void add_past_routes(Router& router, Services& services) {
    const auto handler = [&services, workers = std::make_shared<PastWorkers>()](decltype(&get_past) answer) {
        return [&services, workers, answer](Call call) {
            return answer_past(services, *workers, answer, std::move(call));
        };
    };
    router.add({"GET", "/api/v1/past*", kReadsNodes, handler(get_past)});
    router.add({"GET", "/api/v1/changelog*", kReadsNodes, handler(get_changelog)});
    router.add({"POST", "/api/v1/undo*", kWritesNodes, handler(post_undo)});
}

}  // namespace zabd::admin
