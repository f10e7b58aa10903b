#include "base/number.hpp"
#include "base/text.hpp"
#include "client/as_value.hpp"
#include "client/four_letter_word.hpp"
#include "wire/server_lines.hpp"
#include "zabctl/command.hpp"
#include "zabctl/commands/operations.hpp"
#include "zabctl/concurrently.hpp"
#include "zabctl/ensemble_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::zabctl {
namespace {

namespace asio = boost::asio;
constexpr const char* kConfigPath = "/zookeeper/config";
using client::kAsValue;

/// A text is empty if the server did not report it.
struct StatusTexts {
    std::string role, zxid, epoch, latency, connections, nodes, outstanding, version;
};

StatusTexts texts_of(const ops::SrvrAnswer& told) {
    const auto text = [](const std::optional<std::uint64_t>& count) { return count ? std::to_string(*count) : ""; };
    return {.role = told.role,
            .zxid = told.zxid ? hex(*told.zxid) : "",
            .epoch = told.zxid ? std::to_string(told.zxid->epoch()) : "",
            .latency = told.latency_ms.value_or(""),
            .connections = text(told.connections),
            .nodes = text(told.nodes),
            .outstanding = text(told.outstanding),
            .version = told.version.value_or("")};
}

class Status : public Command {
    bool named_only_ = false;
    client::Millis timeout_{0};

    void declare(CLI::App& app) override {
        app.add_flag("--named", named_only_, "Query only the servers in --server, not all members of the ensemble");
    }

    asio::awaitable<void> run(Context& context) override {
        // One unreachable server must not delay the output for long.
        timeout_ = std::min(context.settings.timeout, client::Millis(3'000));
        const auto named = parse_server(context.settings.server).hosts;
        const auto tls = context.client_options().tls;
        auto servers = co_await ask(named, tls);
        const bool serving = std::any_of(servers.begin(), servers.end(), serves);
        wire::EnsembleLines ensemble;
        if (serving && !named_only_) {
            ensemble = co_await read_configuration(context);
            // The configuration names no ports for TLS.
            if (!tls)
                for (auto& server : co_await ask(others(ensemble, named), tls)) servers.push_back(std::move(server));
        }
        show(servers, serving ? health_text(ensemble, servers) : "none of these servers serves", context.output);
        if (!std::ranges::all_of(servers, &ServerStatus::takes_writes)) context.exit_code = kFailed;
        if (!serving) context.exit_code = kCannotConnect;
    }

    static bool serves(const ServerStatus& server) { return server.problem.empty(); }

    asio::awaitable<std::vector<ServerStatus>> ask(std::vector<client::Host> hosts,
                                                   const std::optional<client::Tls>& tls) {
        std::vector<asio::awaitable<ServerStatus>> questions;
        questions.reserve(hosts.size());
        for (const auto& host : hosts) questions.push_back(status_of(host, timeout_, tls));
        co_return co_await all(std::move(questions));
    }

    /// Without members if it cannot be read.
    asio::awaitable<wire::EnsembleLines> read_configuration(Context& context) {
        auto options = context.client_options();
        options.operation_timeout = timeout_;
        options.allow_read_only = true;
        const auto servers = parse_server(context.settings.server).servers();
        client::Client client(context.executor(), servers, options);
        const client::ReadOptions read;
        const auto [error, node] = co_await client.get(kConfigPath, read, kAsValue);
        co_await client.close();
        co_return wire::readable_server_lines(node.data);
    }

    static std::vector<client::Host> others(const wire::EnsembleLines& ensemble,
                                            const std::vector<client::Host>& named) {
        auto members = client_hosts(ensemble);
        std::erase_if(members, [&](const client::Host& member) {
            return wire::is_wildcard(member.name) || std::find(named.begin(), named.end(), member) != named.end();
        });
        return members;
    }

    static void show(const std::vector<ServerStatus>& servers, const std::string& health, const Output& output) {
        auto values = Json::array();
        std::vector<std::vector<std::string>> rows{
            {"SERVER", "ROLE", "ZXID", "EPOCH", "LATENCY ms", "CONNECTIONS", "NODES", "VERSION"}};
        for (const auto& server : servers) {
            values.push_back(json_of(server));
            const auto told = texts_of(server.told);
            auto row = server.problem.empty()
                           ? std::vector{text_of(server.host), told.role,        told.zxid,  told.epoch,
                                         told.latency,         told.connections, told.nodes, told.version}
                           : std::vector{text_of(server.host),
                                         (server.alive ? "NOT SERVING: " : "UNREACHABLE: ") + server.problem};
            rows.push_back(std::move(row));
        }
        output.show(values, table_text(rows) + sequence_warning(servers) + (health.empty() ? "" : "\n" + health));
    }

    /// The members have the same tree, so one of them speaks for all.
    static std::string sequence_warning(const std::vector<ServerStatus>& servers) {
        for (const auto& server : servers) {
            if (!server.told.sequence_counter) continue;
            return fmt::format(
                "\nwarning: a sequence counter is {}. At 100%, sequential creates are refused there: "
                "delete the node when it is empty, and create it again\n",
                *server.told.sequence_counter);
        }
        return {};
    }

    static Json json_of(const ServerStatus& server) {
        Json value{{"server", text_of(server.host)}, {"alive", server.alive}, {"serves", server.problem.empty()}};
        if (!server.problem.empty()) value["problem"] = server.problem;
        const auto told = texts_of(server.told);
        for (const auto& [name, text] : {std::pair{"role", told.role},
                                         {"zxid", told.zxid},
                                         {"epoch", told.epoch},
                                         {"latency_ms", told.latency},
                                         {"connections", told.connections},
                                         {"nodes", told.nodes},
                                         {"outstanding", told.outstanding},
                                         {"version", told.version}}) {
            if (!text.empty()) value[name] = number_or_text(text);
        }
        if (server.told.sequence_counter) value["sequence_counter"] = *server.told.sequence_counter;
        if (value.contains("latency_ms")) value["latency_ms"] = latencies(told.latency);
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
        app.add_flag("-c,--client", client_form_, "Print it as a connection string for clients");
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
            ->type_name("HEX");
        stat_flag(app, with_stat_);
    }

    asio::awaitable<void> run(Context& context) override {
        if (!members_file_.empty()) change_.members = joined_lines(read_file(members_file_));
        if (change_.joining.empty() && change_.leaving.empty() && change_.members.empty()) {
            throw Failure(kUsage, "reconfig needs --add, --remove, --members or --file");
        }
        if (!version_.empty()) {
            const auto version = parse_number<std::int64_t>(version_.substr(version_.starts_with("0x") ? 2 : 0), 16);
            if (!version) throw Failure(kUsage, fmt::format("--version {} is not a hexadecimal number", version_));
            change_.version = *version;
        }
        auto* client = co_await context.root_client();
        const auto [error, node] = co_await client->reconfig(change_, kAsValue);
        if (error == client::Errc::kBadArguments)
            throw Failure(kFailed, "the new members are invalid; the leader's log says why");
        if (error) throw failure_of(error, kConfigPath);
        Json value{{"config", node.data}};
        auto text = "Committed new configuration:\n" + node.data;
        if (with_stat_) {
            value["stat"] = json_of(node.stat);
            text += "\n" + text_of(node.stat);
        }
        context.output.show(value, text);
    }

    static std::string joined_lines(std::string text) {
        while (text.ends_with('\n')) text.pop_back();
        std::replace(text.begin(), text.end(), '\n', ',');
        return text;
    }
};

}  // namespace

CommandFamily ensemble_commands() {
    return {"The ensemble",
            {
                entry<Status>("status", "Shows the state of each server of the ensemble"),
                entry<Config>("config", "Prints the configuration of the ensemble"),
                members_command(),
                entry<ReconfigCommand>("reconfig", "Changes the members of the ensemble by a single request"),
            }};
}

}  // namespace zabd::zabctl
