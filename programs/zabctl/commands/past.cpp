// `history` lists the changes of a subtree, `at` shows it at an earlier point in time, and `undo` restores that
// (docs/backup.md). Paths include the chroot.
#include "base/text.hpp"
#include "base/token_text.hpp"
#include "ops/past/changelog.hpp"
#include "ops/past/undo.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/context.hpp"
#include "programs/zabctl/http_client.hpp"
#include "programs/zabctl/input.hpp"
#include "programs/zabctl/shell/shell.hpp"
#include "programs/zabctl/stop_flag.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/store/open.hpp"
#include "wire/jute.hpp"

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr const char* kTimestampHelp = "Point in time: 15:00, 2026-11-23T15:00:30, 10m for ten minutes ago, or a zxid";
constexpr client::Millis kReplayTimeMax = std::chrono::minutes(10);  // the server may have hours of logs to read

template <class T>
T or_throw(Result<T> result) {
    if (!result) throw Failure(kFailed, result.error().where);
    return std::move(*result);
}

backup::RecoveryTarget target_of(const std::string& timestamp) {
    const auto target = backup::parse_target(timestamp, backup::wall_clock());
    if (!target) throw Failure(kUsage, target.error().where);
    return *target;
}

/// The arguments that these commands share.
struct PastArguments {
    std::string timestamp, path, archive, history, http;

    void declare_source(CLI::App& app) {
        auto* server = http_option(app, http);
        auto* files = app.add_option("--archive", archive,
                                     "Read from this directory, bucket or backup file instead of the server")
                          ->type_name("DIR")
                          ->excludes(server);
        app.add_option("--history", history, "Cluster ID or branch to read, if the archive has several")
            ->type_name("ID")
            ->check([](const std::string& text) { return parse_history(text) ? "" : "an id has 16 hex digits"; })
            ->needs(files);
    }

    [[nodiscard]] std::string absolute_path(const Context& context) const {
        if (!path.starts_with('/')) throw Failure(kUsage, "a path begins with /");
        return with_chroot(context, path);
    }

    [[nodiscard]] ops::past::PastQuery query(const Context& context) const {
        return {.path = absolute_path(context), .target = target_of(timestamp)};
    }

    asio::awaitable<ops::past::Past> read(Context& context, const ops::past::PastQuery& query) const {
        if (query.target.time_ms) context.output.message("zabctl: the target time is " + query.target.text_with_zone());
        ops::past::Past past;
        if (archive.empty()) past = co_await ask_server(context, query);
        if (!archive.empty())
            past = read_archive<ops::past::Past>(context, query.target, [&](const backup::HistoryChain& chain) {
                return ops::past::read_past_subtree(query, &chain, nullptr);
            });
        const auto of = past.history == HistoryId::kNone ? "" : " of history=" + history_text(past.history);
        context.output.message("zabctl: using the state at zxid=" + hex(past.zxid) + of);
        co_return past;
    }

    /// The server that supplied the earlier state must know our session. Retries, because it may lag behind the server
    /// that opened the session.
    asio::awaitable<void> check_same_ensemble(Context& context, SessionId session) const {
        const auto endpoint = co_await http_endpoint(context, http);
        constexpr int kTries = 20;
        asio::steady_timer pause(context.executor());
        for (int tries = 0; tries < kTries; ++tries) {
            try {
                auto asking = http_get(endpoint, "/api/v1/sessions/" + hex(session));
                co_await std::move(asking);
                co_return;
            } catch (const Failure& failure) {
                if (failure.code() != kFailed) throw;
            }
            pause.expires_after(client::Millis(100));
            co_await pause.async_wait(asio::use_awaitable);
        }
        throw Failure(kFailed,
                      "the HTTP endpoint does not know this session, so it belongs to another ensemble. Set "
                      "--http to a member of this one; nothing was changed");
    }

    template <class T>
    [[nodiscard]] T read_archive(const Context& context, const backup::RecoveryTarget& target,
                                 const std::function<Result<T>(const backup::HistoryChain&)>& work) const {
        const StopFlag stop;
        const auto store = backup::open_store(archive, {.stopping = &StopFlag::flag});
        const backup::LiveArchive live{*store, {.awaits_copies = true}, parse_history(history)};
        std::vector<std::string> notes;
        std::int64_t end_ms = INT64_MAX;
        auto past = live.read([&](const backup::Catalog& catalog) -> Result<T> {
            notes = catalog.listing().notes();
            const auto line = ZABD_TRY(backup::HistoryChain::choose(catalog, live.wanted, target));
            end_ms = line.names().back().time_ms;
            return work(line);
        });
        stop.throw_if_set();
        for (const auto& note : notes) context.output.message("zabctl: " + note);
        if (target.time_ms > end_ms) context.output.message("zabctl: the archive ends at " + backup::time_text(end_ms));
        return or_throw(std::move(past));
    }

private:
    asio::awaitable<ops::past::Past> ask_server(Context& context, const ops::past::PastQuery& query) const {
        auto endpoint = co_await http_endpoint(context, http);
        endpoint.timeout = std::max(endpoint.timeout, kReplayTimeMax);
        const auto target =
            fmt::format("/api/v1/past{}?binary=true&at={}&shallow={}&no_changes={}", url_escaped(query.path),
                        url_escaped(query.target.text()), query.shallow, !query.with_changes);
        std::string bytes;
        auto reading = http_read(endpoint, target, [&bytes](std::string_view piece) { bytes += piece; });
        co_await std::move(reading);
        auto past = wire::decoded<ops::past::Past>(bytes);
        if (!past) throw Failure(kFailed, "the server's answer is incomplete");
        co_return std::move(*past);
    }
};

/// The beginning, on one line.
std::string data_excerpt(const std::string& data) {
    constexpr std::size_t kShown = 40;
    return "'" + printable(data.substr(0, kShown)) + (data.size() > kShown ? "'..." : "'");
}

std::string data_change(const ops::past::PastNode& from, const ops::past::PastNode& to) {
    return data_excerpt(from.data) + " -> " + data_excerpt(to.data);
}

const std::vector<std::string> kChangeHeading{"TIME", "ZXID", "SESSION", "USER", "OPERATION", "PATH"};

std::vector<std::string> change_row(const Json& change) {
    const auto text = [&](const char* name) { return change.at(name).get<std::string>(); };
    return {backup::time_text(change.at("time_ms").get<std::int64_t>()), text("zxid"),      text("session"),
            change.at("user").is_null() ? "-" : printable(text("user")), text("operation"), text("path")};
}

/// zkCli.sh has a command of this name too, which takes no path.
class ShowHistory : public Command {
    PastArguments arguments_;
    const CLI::Option* path_ = nullptr;
    std::string since_, until_;
    ops::past::ChangelogQuery query_;

    void declare(CLI::App& app) override {
        path_ =
            app.add_option("path", arguments_.path, "Path of the subtree. Without it, the shell lists its latest lines")
                ->type_name(kPathType);
        app.add_option("--since", since_, kTimestampHelp)->type_name("TIMESTAMP");
        app.add_option("--until", until_, "The same for the last change to list")->type_name("TIMESTAMP");
        app.add_option("-n,--limit", query_.limit, "How many of the last changes to list")
            ->type_name("N")
            ->check(from_to(1, ops::past::kPastChangesMax))
            ->capture_default_str();
        app.add_flag("--data", query_.with_values, "Also print how each new value begins, which may be a secret");
        arguments_.declare_source(app);
    }

    asio::awaitable<void> run(Context& context) override {
        if (path_->count() == 0) co_return list_lines(context);
        query_.path = arguments_.absolute_path(context);
        if (!since_.empty()) query_.since = target_of(since_);
        if (!until_.empty()) query_.until = target_of(until_);
        const auto &since = query_.since, &until = query_.until;
        if ((until.zxid && since.zxid > until.zxid) || (until.time_ms && since.time_ms > until.time_ms))
            throw Failure(kUsage, "--since is later than --until");
        Json log;
        if (arguments_.archive.empty()) log = co_await ask_server(context);
        if (!arguments_.archive.empty())
            log = changelog_json(arguments_.read_archive<ops::past::Changelog>(
                context, until, [this](const auto& chain) { return read_changelog(query_, &chain, nullptr); }));
        show(log, context.output);
    }

    asio::awaitable<Json> ask_server(Context& context) const {
        auto endpoint = co_await http_endpoint(context, arguments_.http);
        endpoint.timeout = std::max(endpoint.timeout, kReplayTimeMax);
        auto target = fmt::format("/api/v1/changelog{}?limit={}&data={}", url_escaped(query_.path), query_.limit,
                                  query_.with_values);
        if (!since_.empty()) target += "&since=" + url_escaped(query_.since.text());
        if (!until_.empty()) target += "&until=" + url_escaped(query_.until.text());
        try {
            auto asking = http_get(endpoint, target);
            co_return co_await std::move(asking);
        } catch (const Failure& failure) {
            if (!std::string_view(failure.what()).ends_with("unknown path")) throw;
            throw failure.reworded(
                fmt::format("{}; `history` needs zabd 0.7.0 or later, so try `at 1h diff PATH`", failure.what()));
        }
    }

    void show(const Json& log, const Output& output) const {
        const auto& changes = log.at("changes");
        std::vector<std::vector<std::string>> rows{kChangeHeading};
        rows.front().emplace_back("WHAT");
        for (const auto& change : changes) rows.emplace_back(change_row(change)).push_back(details_of(change));
        output.show(log, changes.empty() ? "no changes at or below " + query_.path : table_text(rows));
        if (log.at("changes_total") > changes.size())
            output.message(fmt::format("zabctl: these are the last {} of {} changes; --limit and --until show others",
                                       changes.size(), log.at("changes_total").dump()));
        output.message("zabctl: " + reach_of(log));
        for (const auto& gap : log.at("gaps"))
            output.warning(
                fmt::format("the changes after zxid={} up to zxid={} are unknown: the archive has a gap there",
                            gap.value("after", ""), gap.value("up_to", "")));
        const auto unknown = std::ranges::count_if(changes, [](const Json& one) { return one.at("user").is_null(); });
        if (unknown != 0)
            output.message(fmt::format("zabctl: the user of {} changes is unknown: {}", unknown, why_no_user(log)));
    }

    static std::string details_of(const Json& change) {
        if (change.contains("acl"))
            return printable(fmt::format("{}", fmt::join(change["acl"].get<std::vector<std::string>>(), ",")));
        if (!change.contains("bytes")) return change.at("nodes") > 1 ? change["nodes"].dump() + " nodes" : "";
        auto text = change["bytes"].dump() + " bytes";
        if (change.contains("data_base64")) text += ", binary";
        if (change.contains("data")) text += " '" + printable(change.value("data", "")) + "'";
        return text;
    }

    static std::string reach_of(const Json& log) {
        const auto& limit = log.at("limited_by");
        const auto end = log.value("zxid_end", "");
        if (limit.is_null()) return "searched all transactions, up to zxid=" + end;
        auto text = fmt::format("searched the transactions after zxid={}", log.value("zxid_begin", ""));
        if (!log.at("begin_ms").is_null()) text += ", from " + backup::time_text(log["begin_ms"].get<std::int64_t>());
        text += ", up to zxid=" + end;
        if (limit == "log") text += ". This server's log begins there; an archive (zabd.archive.directory) keeps more";
        if (limit == "archive") text += ". The archive begins there";
        if (limit == "budget") text += ". The archive has more: add --since";
        return text;
    }

    [[nodiscard]] std::string why_no_user(const Json& log) const {
        if (!arguments_.archive.empty()) return "an archive has no users, so ask a server";
        std::string text = "only the audit log (audit.enable) of the member that a client used has it";
        if (!log.contains("missing")) return text + ", and the search found no record";
        for (const auto& member : log["missing"])
            text += fmt::format("; server={}: {}", member.at("server").dump(), member.value("reason", ""));
        return text;
    }

    static void list_lines(const Context& context) {
        constexpr std::size_t kShown = 11;
        if (context.shell == nullptr)
            throw Failure(kUsage, "path is required; `zabctl help history` shows the usage",
                          {"history works only in the shell"});
        const auto& lines = context.shell->history();
        auto values = Json::array();
        std::string text;
        for (auto i = lines.size() - std::min(lines.size(), kShown); i < lines.size(); ++i) {
            const auto line = without_tokens(lines[i]);
            values.push_back({{"number", i}, {"line", line}});
            text += fmt::format("{}{} - {}", text.empty() ? "" : "\n", i, line);
        }
        context.output.show(values, text);
    }
};

class At : public Command {
    PastArguments arguments_;
    std::string view_;

    void declare(CLI::App& app) override {
        app.add_option("time", arguments_.timestamp, kTimestampHelp)->type_name("TIMESTAMP")->required();
        app.add_option("view", view_, "ls, get or tree; or diff for what has changed since, and who changed it")
            ->check(CLI::IsMember({"ls", "get", "tree", "diff"}).description(""))
            ->type_name("VIEW")
            ->required();
        path_argument(app, arguments_.path);
        arguments_.declare_source(app);
    }

    asio::awaitable<void> run(Context& context) override {
        auto query = arguments_.query(context);
        query.shallow = view_ == "ls" || view_ == "get";
        query.with_changes = view_ == "diff";
        const auto past = co_await arguments_.read(context, query);
        if (view_ == "diff") co_return show_differences(past, context.output);
        if (past.nodes.empty())
            throw Failure(kNoNode, fmt::format("{}: did not exist at {}", query.path, hex(past.zxid)));
        if (view_ == "get") co_return show_node(past.nodes.front(), context.output);
        std::vector<std::string> paths;
        for (const auto& node : std::span(past.nodes).subspan(query.shallow ? 1 : 0))
            paths.push_back(node.path.substr(query.shallow ? node.path.rfind('/') + 1 : 0));
        std::ranges::sort(paths);
        context.output.show(paths, query.shallow ? text_of(paths) : fmt::format("{}", fmt::join(paths, "\n")));
    }

    static void show_node(const ops::past::PastNode& node, const Output& output) {
        Json value{{"path", node.path}, {"stat", json_of(node.stat)}, {"acl", json_of(node.acl)}};
        put_data(value, node.data);
        output.show(value, node.data);
    }

    static void show_differences(const ops::past::Past& past, const Output& output) {
        Json value{{"zxid", hex(past.zxid)},
                   {"zxid_end", hex(past.zxid_end)},
                   {"differences", Json::array()},
                   {"changes", Json::array()},
                   {"changes_total", past.changes_total}};
        auto text = fmt::format("from {} to {}: {} changes", hex(past.zxid), hex(past.zxid_end), past.changes_total);
        for (const auto& one : ops::past::differences(past.nodes, past.nodes_end)) {
            value["differences"].push_back({{"path", one.path()}, {"what", one.what()}});
            text += fmt::format("\n{:10}{}{}", one.what(), one.path(),
                                one.data ? "  " + data_change(*one.then, *one.now) : "");
        }
        std::vector<std::vector<std::string>> rows{kChangeHeading};
        for (const auto& change : past.changes) {
            value["changes"].push_back({{"zxid", hex(change.zxid)},
                                        {"time_ms", change.time_ms},
                                        {"session", hex(change.session)},
                                        {"user", change.user.empty() ? Json() : Json(change.user)},
                                        {"operation", change.operation},
                                        {"path", change.path}});
            rows.push_back(change_row(value["changes"].back()));
        }
        if (std::ssize(past.changes) < past.changes_total) text += fmt::format("\n\nthe last {}:", past.changes.size());
        output.show(value, past.changes.empty() ? text : text + "\n\n" + table_text(rows));
    }
};

class Undo : public Command {
    PastArguments arguments_;
    bool confirmed_ = false;
    bool in_parts_ = false;
    bool resets_counters_ = false;

    void declare(CLI::App& app) override {
        path_argument(app, arguments_.path);
        app.add_option("--to", arguments_.timestamp, kTimestampHelp)->type_name("TIMESTAMP")->required();
        app.add_flag("-y,--yes", confirmed_, "Do not ask for confirmation");
        app.add_flag("--in-parts", in_parts_,
                     "If the undo is too large for one transaction, use several; this is not atomic");
        app.add_flag("--reset-counters", resets_counters_,
                     "Reset the sequence counters of restored nodes, so sequence numbers may be reused");
        arguments_.declare_source(app);
    }

    asio::awaitable<void> run(Context& context) override {
        const auto query = arguments_.query(context);
        const auto past = co_await arguments_.read(context, query);
        auto* client = co_await context.root_client();
        auto plan = co_await ops::past::prepare_undo(*client, query.path, past);
        if (!plan) throw failure(plan.error());
        if (arguments_.archive.empty()) co_await arguments_.check_same_ensemble(context, client->session_id());
        if (!arguments_.archive.empty()) check_counters(*plan, past);
        if (resets_counters_) plan->reset_counters();
        const auto steps = show(*plan, context.output);
        if (!confirmed_ && !plan->steps.empty()) {
            co_await ask(context);
            // Versions do not show a node that was deleted and created again meanwhile.
            const auto again = co_await ops::past::prepare_undo(*client, query.path, past);
            if (!again) throw failure(again.error());
            if (const auto path = again->first_not_in(*plan).value_or(plan->first_not_in(*again).value_or(""));
                !path.empty())
                throw failure(ops::past::UndoFailure{make_error_code(client::Errc::kBadVersion), path});
        }
        // The default limit, because a client's jute.maxbuffer is often raised only for large replies.
        const ops::subtree::Bounds bounds{client::Options{}.request_bytes_max};
        const auto failed = co_await ops::past::write_undo(
            *client, *plan, in_parts_ ? ops::past::UndoMode::kInParts : ops::past::UndoMode::kAtomic, bounds);
        if (failed) throw failure(*failed);
        context.output.show(
            {{"zxid", hex(past.zxid)}, {"steps", steps}, {"notes", plan->notes}},
            fmt::format("{} is as it was at {}, after {} writes", query.path, hex(past.zxid), steps.size()));
    }

    /// An archive may end before the present, so its sequence counters may be stale.
    void check_counters(ops::past::UndoPlan& plan, const ops::past::Past& past) const {
        const auto doubt = "sequence numbers that were assigned after zxid=" + hex(past.zxid_end) + " may be reused";
        if (const auto path = ops::past::first_with_unknown_counter(plan, past); path && !resets_counters_)
            throw Failure(kFailed, fmt::format("{} was deleted after the archive's end, so {}. Use a newer archive, "
                                               "omit --archive, or add --reset-counters; nothing was changed",
                                               printable(*path), doubt));
        const auto creates = [](const auto& step) { return step.action == ops::past::UndoStep::Action::kCreate; };
        if (std::ranges::any_of(plan.steps, creates)) plan.notes.push_back(doubt);
    }

    static Json show(const ops::past::UndoPlan& plan, const Output& output) {
        auto steps = Json::array();
        for (const auto& step : plan.steps) {
            steps.push_back({{"operation", step.operation()}, {"path", step.then.path}});
            auto data =
                step.action == ops::past::UndoStep::Action::kSetData ? "  " + data_change(step.now, step.then) : "";
            if (step.padding != 0)
                data = fmt::format("  its counter by {}, with a child that is deleted at once", step.padding);
            output.message(fmt::format("{:9}{}{}", step.operation(), step.then.path, data));
        }
        for (const auto& note : plan.notes) output.message("note: " + note);
        return steps;
    }

    static asio::awaitable<void> ask(const Context& context) {
        if (::isatty(STDIN_FILENO) == 0) throw Failure(kFailed, "nothing was changed: add --yes to write this");
        context.output.message("Type yes to write this:");
        return require_yes(context.executor());
    }

    static Failure failure(const ops::past::UndoFailure& failed) {
        if (failed.error == client::Errc::kRequestTooLarge)
            return {kFailed,
                    "the undo is too large for one transaction: add --in-parts, or add --reset-counters to skip any "
                    "steps that advance sequence counters; " +
                        failed.effect};
        const auto cause = failure_of(failed.error, failed.path);
        return {cause.code(), fmt::format("{}; {}", cause.what(), failed.effect)};
    }
};

}  // namespace

CommandEntry history_command() {
    return entry<ShowHistory>("history",
                              "Lists what changed in a subtree, when and by whom; without a path, the shell's lines");
}
CommandEntry at_command() {
    return entry<At>("at", "Shows a subtree at an earlier point in time, or the changes since then");
}
CommandEntry undo_command() {
    return entry<Undo>("undo", "Restores a subtree to an earlier point in time, after showing the changes");
}

}  // namespace zabd::zabctl
