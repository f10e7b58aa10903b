#include "base/number.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "ops/scaling/membership_change.hpp"
#include "programs/zabctl/command.hpp"
#include "programs/zabctl/concurrently.hpp"
#include "programs/zabctl/ensemble_status.hpp"
#include "programs/zabctl/input.hpp"
#include "wire/server_lines.hpp"
#include "zab/configuration.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <sstream>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
constexpr const char* kConfigPath = "/zookeeper/config";
using client::kAsValue;

/// A text is empty if the server did not report it.
struct StatusTexts {
    std::string role, zxid, epoch, latency, connections, nodes, outstanding, version;
};

/// Why the server rejects writes; empty if it accepts them.
std::string problem_of(const ops::Probe& probe) {
    if (probe.answer) return probe.answer->refusal();
    return probe.error.empty() ? "not serving requests" : probe.error;
}

StatusTexts texts_of(const ServerStatus& server) {
    if (!server.serves()) return {};
    const auto& reported = *server.probe.answer;
    const auto text = [](const std::optional<std::uint64_t>& count) { return count ? std::to_string(*count) : ""; };
    return {.role = reported.role,
            .zxid = reported.zxid ? hex(*reported.zxid) : "",
            .epoch = reported.health && reported.in_quorum() ? std::to_string(reported.health->epoch)
                     : reported.zxid                         ? std::to_string(reported.zxid->epoch())
                                                             : "",
            .latency = reported.latency_ms.value_or(""),
            .connections = text(reported.connections),
            .nodes = text(reported.nodes),
            .outstanding = text(reported.outstanding),
            .version = reported.version.value_or("")};
}

/// The round trips between members, if some are in different regions, and the leader's advice.
std::string placement_lines(const std::vector<ServerStatus>& servers, bool wide) {
    constexpr Millis kWorthShowing{5};
    std::map<std::pair<ServerId, ServerId>, Millis> pairs;
    std::string advice;
    for (const auto& server : servers) {
        if (!server.probe.answer || !server.probe.answer->health) continue;
        const auto& record = *server.probe.answer->health;
        for (const auto& [peer, time] : record.round_trips) pairs.emplace(std::minmax(record.id, peer), time);
        if (!record.advice.empty()) advice = "\nadvice: " + record.advice;
    }
    if (!wide || std::ranges::none_of(pairs, [&](const auto& pair) { return pair.second >= kWorthShowing; }))
        return advice;
    std::string text;
    for (const auto& [ids, time] : pairs)
        text += fmt::format("{} {}-{} {} ms", text.empty() ? "\nround trips:" : ",", std::to_underlying(ids.first),
                            std::to_underlying(ids.second), time.count());
    return text + advice;
}

class Status : public Command {
    bool named_only_ = false;
    bool wide_ = prints_to_terminal();
    double wait_seconds_ = 0;

    struct Report {
        std::vector<ServerStatus> servers;
        std::string summary;
        bool healthy = false;
        bool serving = false;
    };

    void declare(CLI::App& app) override {
        app.add_flag("--named", named_only_, "Query only the servers in --server, not all members of the ensemble");
        app.add_flag("--wide", wide_, "Also show each member's id, and round the latencies; the default on a terminal");
        app.add_option("--wait", wait_seconds_, "Wait until the status is good, at most this long: 90s, 1h, or seconds")
            ->expected(0, 1)
            ->default_str("300")
            ->transform(time_in_seconds())
            ->type_name(kTimeType);
    }

    asio::awaitable<void> run(Context& context) override {
        if (wait_seconds_ < 0) throw Failure(kUsage, "--wait must not be negative");
        constexpr client::Millis kPause{500};
        const auto end = std::chrono::steady_clock::now() + std::chrono::duration<double>(wait_seconds_);
        asio::steady_timer timer(context.executor());
        auto report = co_await examine(context);
        while (!report.healthy && std::chrono::steady_clock::now() < end) {
            timer.expires_after(kPause);
            co_await timer.async_wait(asio::use_awaitable);
            report = co_await examine(context);
        }
        show(report.servers, report.summary, context.output);
        if (!report.healthy) context.exit_code = report.serving ? kFailed : kCannotConnect;
    }

    asio::awaitable<Report> examine(Context& context) const {
        auto servers = co_await probe_named(context);
        const bool serving = std::ranges::any_of(servers, &ServerStatus::serves);
        wire::EnsembleLines lines;
        if (!named_only_ && needs_configuration(servers)) lines = co_await probe_members(context, servers);
        co_await compare_node_counts(context, servers);
        const auto survey = survey_of(lines, servers);
        auto members = named_only_ ? std::nullopt : survey.membership();
        if (auto configured = zab::quorums_of(lines)) members = *std::move(configured);

        std::string summary;
        for (const auto& warning : survey.warnings()) summary += "\nwarning: " + warning;
        const auto verdict = serving ? survey.verdict(members).text : "none of these servers serves";
        if (!verdict.empty()) summary += "\n" + verdict;
        co_return Report{std::move(servers), std::move(summary), survey.is_healthy(members), serving};
    }

    /// Reading the configuration may need a session. Opening one would block on a stalled disk, or use up the reserved
    /// space of a full one.
    static bool needs_configuration(const std::vector<ServerStatus>& servers) {
        bool in_ensemble = false;
        for (const auto& server : servers) {
            if (!server.serves()) continue;
            const auto& answer = *server.probe.answer;
            const bool refuses = answer.in_quorum() && !answer.refusal().empty();
            if (refuses && answer.role == "leader") return false;
            in_ensemble = in_ensemble || (!refuses && answer.role != "standalone");
        }
        return in_ensemble;
    }

    /// Appends the other members to `servers`. Returns no members if the configuration cannot be read.
    static asio::awaitable<wire::EnsembleLines> probe_members(Context& context, std::vector<ServerStatus>& servers) {
        auto lines = reported_members(servers);
        if (!lines.servers.empty()) {
            co_await probe_others(context, lines, servers);
            co_return lines;
        }
        auto options = context.client_options();
        options.operation_timeout = status_timeout(context);
        options.allow_read_only = true;
        client::Client client(context.executor(), parse_server(context.settings.server).servers(), options);
        const client::ReadOptions read;
        const auto [error, node] = co_await client.get(kConfigPath, read, kAsValue);
        lines = wire::readable_server_lines(node.data);
        co_await both(client.close(), probe_others(context, lines, servers));
        co_return lines;
    }

    /// Scripts read columns by their number, or the last one. So the wide form adds its column before the last.
    void show(const std::vector<ServerStatus>& servers, const std::string& summary, const Output& output) const {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{{"SERVER", "ROLE", "ZXID", "EPOCH",
                                                    wide_ ? "MIN/AVG/MAX ms" : "LATENCY ms", "CONNECTIONS", "NODES",
                                                    "VERSION"}};
        if (wide_) rows[0].insert(rows[0].end() - 1, "ID");
        for (const auto& server : servers) {
            values.push_back(json_of(server));
            rows.push_back(row_of(server));
        }
        output.show(values, table_text(rows) + placement_lines(servers, wide_) + summary);
    }

    [[nodiscard]] std::vector<std::string> row_of(const ServerStatus& server) const {
        const auto problem = problem_of(server.probe);
        if (!server.serves())
            return {text_of(server.host), (server.probe.error.empty() ? "NOT SERVING: " : "UNREACHABLE: ") + problem};
        auto reported = texts_of(server);
        const auto& answer = *server.probe.answer;
        if (const auto first = reported.latency.find('/') + 1; wide_ && answer.latency_avg_ms)
            reported.latency.replace(first, reported.latency.rfind('/') - first,
                                     fmt::format("{:.1f}", *answer.latency_avg_ms));
        std::vector row{text_of(server.host), reported.role,        reported.zxid,  reported.epoch,
                        reported.latency,     reported.connections, reported.nodes, reported.version};
        if (wide_) row.insert(row.end() - 1, answer.id ? std::to_string(std::to_underlying(*answer.id)) : "-");
        if (!problem.empty()) row.push_back("NO WRITES: " + problem);
        return row;
    }

    static void add_record(Json& value, const wire::HealthRecord& record) {
        if (!record.voters.empty()) value["id"] = std::to_underlying(record.id);
        if (record.history != HistoryId::kNone) value["history"] = history_text(record.history);
        if (record.leader) value["leader"] = std::to_underlying(*record.leader);
        value["lag_ms"] = record.lag.count();
        for (const auto server : record.differing) value["differs_from"].push_back(std::to_underlying(server));
        for (const auto& [server, time] : record.round_trips)
            value["round_trips_ms"][std::to_string(std::to_underlying(server))] = time.count();
        if (!record.advice.empty()) value["advice"] = record.advice;
        value["warnings"] = Json::array();
        for (const auto& [kind, text] : record.warnings)
            value["warnings"].push_back({{"kind", wire::kind_name(kind)}, {"text", text}});
    }

    static Json json_of(const ServerStatus& server) {
        const auto& probe = server.probe;
        Json value{{"server", text_of(server.host)}, {"alive", probe.error.empty()}, {"serves", server.serves()}};
        const auto problem = problem_of(probe);
        if (!problem.empty()) value["problem"] = problem;
        const auto reported = texts_of(server);
        for (const auto& [name, text] : {std::pair{"role", reported.role},
                                         {"zxid", reported.zxid},
                                         {"epoch", reported.epoch},
                                         {"latency_ms", reported.latency},
                                         {"connections", reported.connections},
                                         {"nodes", reported.nodes},
                                         {"outstanding", reported.outstanding},
                                         {"version", reported.version}}) {
            if (!text.empty()) value[name] = number_or_text(text);
        }
        if (!server.tree_problem.empty()) value["tree_problem"] = server.tree_problem;
        value["takes_writes"] = problem.empty();
        if (probe.answer && probe.answer->health) add_record(value, *probe.answer->health);
        if (value.contains("latency_ms")) value["latency_ms"] = latencies(reported.latency);
        return value;
    }

    /// "17" and "0.5" become numbers; "0x11" and "3.8.0" stay text.
    static Json number_or_text(const std::string& text) {
        auto value = Json::parse(text, nullptr, false);
        return value.is_number() ? value : Json(text);
    }

    /// Parses "min/avg/max", such as "0/0.5/17".
    static Json latencies(const std::string& text) {
        const auto first = text.find('/');
        const auto last = text.rfind('/');
        if (first == last) return text;
        return {{"min", number_or_text(text.substr(0, first))},
                {"avg", number_or_text(text.substr(first + 1, last - first - 1))},
                {"max", number_or_text(text.substr(last + 1))}};
    }
};

class Config : public Command {
    bool client_form_ = false;
    bool with_stat_ = false;
    bool watch_ = false;

    void declare(CLI::App& app) override {
        app.add_flag("-c,--client", client_form_, "Print the configuration as a connection string for clients");
        stat_flag(app, with_stat_);
        watch_flag(app, watch_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (watch_ && !context.chroot().empty()) {
            throw Failure(kUsage,
                          "config -w does not work with a chroot in --server, because the node is outside the chroot");
        }
        auto* client = co_await context.root_client();
        client::ReadOptions options;
        if (watch_) options.watch = &context.watches.watch();
        const std::string path = kConfigPath;
        const auto node = co_await at(path, client->get(path, options));
        if (watch_) context.watches.add({client::WatcherType::kData, path});
        auto text = client_form_ ? client_form(node.data, context.client_options().tls.has_value()) : node.data;
        if (client_form_ && context.output.zkcli())
            text.insert(0, (node.data.empty() ? "" : wire::version_text(wire::version_in(node.data))) + " ");
        Json value{{"config", text}};
        if (with_stat_) {
            value["stat"] = json_of(node.stat);
            text += "\n" + text_of(node.stat);
        }
        context.output.show(value, text);
    }

    static std::string client_form(std::string_view configuration, bool tls) {
        std::string text;
        for (const auto& host : client_hosts(wire::readable_server_lines(configuration), tls))
            text += (text.empty() ? "" : ",") + text_of(host);
        return text;
    }
};

class ReconfigCommand : public Command {
    client::Reconfig change_;
    std::string members_file_;
    std::string version_;
    bool with_stat_ = false;

    void declare(CLI::App& app) override {
        auto* add =
            app.add_option("--add", change_.joining, "Members to add: server.4=host:2888:3888:participant;2181,...");
        auto* remove = app.add_option("--remove", change_.leaving, "Ids of the members to remove: 3,5");
        auto* members =
            app.add_option("--members", change_.members, "Complete new list of members, instead of --add and --remove");
        auto* file =
            app.add_option("--file", members_file_, "File with the complete new list of members, one per line");
        members->excludes(add)->excludes(remove);
        file->excludes(add)->excludes(remove)->excludes(members);
        app.add_option("-v,--version", version_,
                       "Apply only if the current configuration has this version (hexadecimal)")
            ->type_name("HEX")
            ->check(not_empty());
        stat_flag(app, with_stat_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!members_file_.empty()) change_.members = joined_lines(read_lines(members_file_));
        if (change_.joining.empty() && change_.leaving.empty() && change_.members.empty()) {
            throw Failure(kUsage, "reconfig needs --add, --remove, --members or --file");
        }
        if (change_.leaving.contains("server"))
            throw Failure(kUsage, "--remove takes only the ids, as in --remove 3,5");
        if (!version_.empty()) {
            const auto version = parse_number<std::int64_t>(version_.substr(version_.starts_with("0x") ? 2 : 0), 16);
            if (!version) throw Failure(kUsage, fmt::format("--version {} is not a hexadecimal number", version_));
            change_.version = *version;
        }
        auto* client = co_await context.root_client();
        const bool declared = co_await any_named_reports(context, &wire::HealthRecord::declared_members);
        if (declared) context.output.message(ops::scaling::kDeclaredMembersWarning);
        const auto [error, node] = co_await client->reconfig(change_, kAsValue);
        if (error == client::Errc::kBadArguments)
            throw Failure(kFailed, "the new members are invalid; the leader's log says why",
                          {"Arguments are not valid : "});
        if (error) throw failure_of(error, kConfigPath);
        Json value{{"config", node.data}};
        auto text = "Committed new configuration:\n" + node.data;
        if (with_stat_) {
            value["stat"] = json_of(node.stat);
            text += "\n" + text_of(node.stat);
        }
        context.output.show(value, text);
    }

    static std::string joined_lines(const std::string& text) {
        std::string joined;
        std::istringstream lines(text);
        for (std::string line; std::getline(lines, line);)
            if (const auto member = trimmed(line); !member.empty() && !member.starts_with('#'))
                joined.append(joined.empty() ? "" : ",").append(member);
        return joined;
    }
};

}  // namespace

CommandFamily ensemble_commands() {
    return {"The ensemble",
            {
                entry<Status>("status", "Shows the role and health of each server of the ensemble"),
                entry<Config>("config", "Prints the configuration of the ensemble"),
                step_down_command(),
                members_command(),
                entry<ReconfigCommand>("reconfig", "Sends a single dynamic reconfiguration request, as in zkCli.sh"),
            }};
}

}  // namespace zabd::zabctl
