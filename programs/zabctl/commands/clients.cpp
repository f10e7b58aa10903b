// `sessions`, `session` and `locks`: who is connected and who holds what, from the HTTP endpoint. Paths are shown with
// the chroot.
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/http_lists.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kApiPageMax = 1000;

std::string sessions_table(const Json& sessions) {
    return json_table(sessions, {{"id", "SESSION"},
                                 {"server", "SERVER"},
                                 {"address", "ADDRESS"},
                                 {"identities", "IDENTITIES"},
                                 {"timeout_ms", "TIMEOUT ms"},
                                 {"ephemerals", "EPHEMERALS"},
                                 {"watches", "WATCHES"},
                                 {"received", "REQUESTS"},
                                 {"established_ms", "CONNECTED SINCE", Cell::kTime}});
}

class Sessions : public Command {
    std::size_t limit_ = kApiPageMax;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("-n,--limit", limit_, "List at most N sessions (default: 1000)")
            ->type_name("N")
            ->check(above_zero());
        http_option(app, http_);
    }

    asio::awaitable<void> run(Context& context) override {
        const auto endpoint = co_await http_endpoint(context, http_);
        auto list = Json::object();
        auto sessions = Json::array();
        std::string cursor;
        do {
            const auto count = std::min(kApiPageMax, limit_ - sessions.size());
            auto asking = get_from_all_members(endpoint, fmt::format("/api/v1/sessions?limit={}{}", count, cursor));
            auto page = co_await std::move(asking);
            for (auto& session : page.at("sessions")) sessions.push_back(std::move(session));
            list["total"] = page.at("total");
            if (page.contains("stale")) list["stale"] = true;
            if (page.contains("missing")) add_missing(list["missing"], page["missing"]);
            cursor = page["next"].is_string() ? "&cursor=" + url_escaped(page["next"].get<std::string>()) : "";
        } while (!cursor.empty() && sessions.size() < limit_);
        list["sessions"] = sessions;
        context.output.show(list, sessions.empty() ? "no sessions" : sessions_table(sessions));
        if (!cursor.empty()) report_truncated(context.output, list, "sessions", "--limit shows more");
        report_missing(context.output, list);
    }

    /// A member may be missing from some pages only.
    static void add_missing(Json& all, const Json& of_page) {
        if (all.is_null()) all = Json::array();
        for (const auto& member : of_page) {
            const auto same = [&](const Json& known) { return known.at("server") == member.at("server"); };
            if (std::none_of(all.begin(), all.end(), same)) all.push_back(member);
        }
    }
};

class OneSession : public Command {
    std::string action_;
    std::string id_;
    std::string http_;

    void declare(CLI::App& app) override {
        app.add_option("action", action_,
                       "show lists the session's ephemeral nodes and watches; close ends the session and deletes its "
                       "ephemeral nodes")
            ->type_name("{show,close}")
            ->check(CLI::IsMember({"show", "close"}).description(""))
            ->required();
        app.add_option("id", id_, "Session ID, as listed by `sessions`")->type_name("ID")->check(check_id)->required();
        http_option(app, http_);
    }

    static std::string check_id(const std::string& id) {
        const bool digits = id.size() > 2 && id.find_first_not_of("0123456789abcdefABCDEF", 2) == std::string::npos;
        return id.starts_with("0x") && digits ? "" : "a session's id looks like 0x100000a3f2c0001";
    }

    asio::awaitable<void> run(Context& context) override {
        auto endpoint = co_await http_endpoint(context, http_);
        const auto target = "/api/v1/sessions/" + id_;
        if (action_ == "close") {
            endpoint.method = "DELETE";
            const auto closed = co_await http_get(endpoint, target);
            context.output.show(closed, "closed session " + id_);
        } else {
            const auto session = co_await get_from_all_members(endpoint, target);
            show(session, context.output);
        }
    }

    static void show(const Json& session, const Output& output) {
        const auto row = Json::array({session});
        auto ephemerals = Json::array();
        for (const auto& path : session.at("ephemerals_paths")) ephemerals.push_back({{"path", path}});
        const auto& watches = session.at("watches_list");
        auto text = sessions_table(row);
        if (!ephemerals.empty()) text += "\n\n" + json_table(ephemerals, {{"path", "EPHEMERAL NODE"}});
        if (!watches.empty()) text += "\n\n" + json_table(watches, {{"path", "WATCHED NODE"}, {"kinds", "KINDS"}});
        output.show(session, text);
        std::size_t watches_shown = 0;
        for (const auto& watch : watches) watches_shown += watch.at("kinds").size();
        for (const auto& [name, shown] : {std::pair{"ephemerals", ephemerals.size()}, {"watches", watches_shown}}) {
            if (const auto total = session.value(name, Json()); total.is_number() && total.get<std::size_t>() > shown)
                output.message(fmt::format("zabctl: {} of {} {} are shown", shown, total.dump(), name));
        }
        report_missing(output, session);
    }
};

/// A row for each holder and each waiting client, and one for those that the server has left out.
void add_lock_rows(const Json& lock, Json& rows) {
    auto kind = lock.at("kind").get<std::string>();
    if (const auto limit = lock.value("limit", Json()); limit.is_number()) kind += " of " + limit.dump();
    if (lock.value("deadlock", false)) kind += " DEADLOCK";
    const auto rows_before = rows.size();
    const auto add = [&](Json row) {
        row["lock"] = lock.at("path");
        row["kind"] = kind;
        rows.push_back(std::move(row));
    };
    for (const auto& [list, verb] : {std::pair<std::string, std::string>{"holders", "holds"}, {"waiting", "waits"}}) {
        const auto& entries = lock.at(list);
        for (auto entry : entries) {
            entry["state"] = entry["mode"].is_string() ? verb + " " + entry["mode"].get<std::string>() : verb;
            add(std::move(entry));
        }
        if (const auto total = lock.at(list + "_total").get<std::size_t>(); total > entries.size())
            add({{"state", verb}, {"data", fmt::format("({} more, {} in all)", total - entries.size(), total)}});
    }
    if (rows.size() == rows_before) add(Json::object());
}

class Locks : public Command {
    std::string path_ = "/";
    std::size_t limit_ = 100;
    std::string http_;

    void declare(CLI::App& app) override {
        optional_path_argument(app, path_)->description("List the locks at and below this node (default: /)");
        app.add_option("-n,--limit", limit_, "List at most N locks, up to 1000 (default: 100)")
            ->type_name("N")
            ->check(from_to(1, kApiPageMax));
        http_option(app, http_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!path_.starts_with('/')) throw Failure(kUsage, "a path begins with /");
        const auto chroot = context.chroot();
        const auto below = path_ == "/" && !chroot.empty() ? chroot : chroot + path_;
        const auto endpoint = co_await http_endpoint(context, http_);
        const auto target = fmt::format("/api/v1/locks?below={}&limit={}", url_escaped(below), limit_);
        const auto answer = co_await get_from_all_members(endpoint, target);
        show(answer, context.output);
    }

    static void show(const Json& answer, const Output& output) {
        auto rows = Json::array();
        for (const auto& lock : answer.at("locks")) add_lock_rows(lock, rows);
        const auto table = json_table(rows, {{"lock", "LOCK"},
                                             {"kind", "KIND"},
                                             {"state", "STATE"},
                                             {"session", "SESSION"},
                                             {"server", "SERVER"},
                                             {"address", "ADDRESS"},
                                             {"identities", "IDENTITIES"},
                                             {"since_ms", "SINCE", Cell::kTime},
                                             {"data", "WHO"}});
        const bool hidden = answer.value("hidden_by_acls", false);
        output.show(answer, !rows.empty() ? table : hidden ? "no visible locks" : "no locks");
        if (hidden)
            output.message(
                "zabctl: ACLs hide locks from you. To see all, unset ZABD_TOKEN, and set ZABD_HTTP_USER to the super "
                "user's NAME:PASSWORD");
        constexpr std::string_view kHint = "give a path or a higher --limit";
        report_truncated(output, answer, "locks", kHint);
        const bool counted = answer.value("total", std::size_t{0}) > answer.at("locks").size();
        if (!answer.value("complete", true) && !counted && !hidden)
            output.message(
                fmt::format("zabctl: the list is truncated, and the server does not report the total; {}", kHint));
        report_missing(output, answer);
    }
};

}  // namespace

CommandFamily client_commands() {
    return {
        "Clients",
        {
            entry<Sessions>("sessions", "Lists the sessions of a zabd ensemble"),
            entry<OneSession>("session", "Shows or closes a session of a zabd ensemble"),
            entry<Locks>("locks", "Lists the locks and elections of a zabd ensemble, with holders and waiting clients"),
        }};
}

}  // namespace zabd::zabctl
