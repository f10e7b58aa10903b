// `at` shows a subtree at an earlier point in time, and `undo` restores it (docs/backup.md). Paths include the chroot.
#include "base/text.hpp"
#include "ops/past/undo.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/context.hpp"
#include "programs/zabctl/http_client.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/store/open.hpp"
#include "wire/jute.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <iostream>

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

/// The arguments that both commands have.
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

    [[nodiscard]] ops::past::PastQuery query(const Context& context) const {
        const auto target = backup::parse_target(timestamp, backup::wall_clock());
        if (!target) throw Failure(kUsage, target.error().where);
        if (!path.starts_with('/')) throw Failure(kUsage, "a path begins with /");
        const auto chroot = context.chroot();
        return {.path = path == "/" && !chroot.empty() ? chroot : chroot + path, .target = *target};
    }

    asio::awaitable<ops::past::Past> read(Context& context, const ops::past::PastQuery& query) const {
        if (query.target.time_ms) context.output.message("zabctl: the target time is " + query.target.text_with_zone());
        ops::past::Past past;
        if (archive.empty()) past = co_await ask_server(context, query);
        if (!archive.empty()) past = read_archive(context, query);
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

private:
    [[nodiscard]] ops::past::Past read_archive(const Context& context, const ops::past::PastQuery& query) const {
        const auto store = backup::open_store(archive);
        const backup::LiveArchive live{*store, {.awaits_copies = true}, parse_history(history)};
        std::vector<std::string> notes;
        std::int64_t end_ms = INT64_MAX;
        auto past = live.read([&](const backup::Catalog& catalog) -> Result<ops::past::Past> {
            notes = catalog.listing().notes();
            const auto line = ZABD_TRY(backup::HistoryChain::choose(catalog, live.wanted, query.target));
            end_ms = line.names().back().time_ms;
            return ops::past::read_past_subtree(query, &line, nullptr);
        });
        for (const auto& note : notes) context.output.message("zabctl: " + note);
        if (query.target.time_ms > end_ms)
            context.output.message("zabctl: the archive ends at " + backup::time_text(end_ms));
        return or_throw(std::move(past));
    }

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
        std::vector<std::vector<std::string>> rows{{"TIME", "ZXID", "SESSION", "USER", "OPERATION", "PATH"}};
        for (const auto& [zxid, time_ms, session, operation, path, user, czxid, zxid_first, nodes] : past.changes) {
            value["changes"].push_back({{"zxid", hex(zxid)},
                                        {"time_ms", time_ms},
                                        {"session", hex(session)},
                                        {"user", user.empty() ? Json() : Json(user)},
                                        {"operation", operation},
                                        {"path", path}});
            rows.push_back({backup::time_text(time_ms), hex(zxid), hex(session), user.empty() ? "-" : printable(user),
                            operation, path});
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

    /// The event loop keeps running, so that the session stays alive.
    static asio::awaitable<void> ask(const Context& context) {
        if (::isatty(STDIN_FILENO) == 0) throw Failure(kFailed, "nothing was changed: add --yes to write this");
        context.output.message("Type yes to write this:");
        asio::posix::stream_descriptor terminal(context.executor(), ::dup(STDIN_FILENO));
        co_await terminal.async_wait(asio::posix::descriptor_base::wait_read, asio::use_awaitable);
        terminal.native_non_blocking(false);
        if (std::string answer; !std::getline(std::cin, answer) || trimmed(answer) != "yes")
            throw Failure(kFailed, "nothing was changed");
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

CommandEntry at_command() {
    return entry<At>("at", "Shows a subtree at an earlier point in time, or the changes since then");
}
CommandEntry undo_command() {
    return entry<Undo>("undo", "Restores a subtree to an earlier point in time, after showing the changes");
}

}  // namespace zabd::zabctl
