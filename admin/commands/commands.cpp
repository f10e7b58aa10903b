// The table of commands, their routes, and the page that lists them.
#include "admin/commands/commands.hpp"

#include "admin/reply.hpp"
#include "server/system/process.hpp"
#include "server/system/version.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kCacheTime{1};  // expensive answers are cached this long
constexpr std::uint64_t kTraceMask = 306;      // ZooKeeper's default

/// For commands that need only the configuration.
template <CommandResult (*kAnswer)(const config::Config&)>
CommandAnswer immediate(Services& services) {
    co_return kAnswer(services.config);
}

CommandResult configuration(const config::Config& config) {
    CommandResult result;
    auto& fields = result.fields;
    fields["client_port"] = config.client_port;
    fields["data_dir"] = config.data_dir.string();
    fields["data_log_dir"] = config.log_dir.string();
    fields["tick_time"] = config.core.zab.tick.count();
    fields["max_client_cnxns"] = config.net.connections_per_address_max;
    fields["min_session_timeout"] = config.core.sessions.timeout_min.count();
    fields["max_session_timeout"] = config.core.sessions.timeout_max.count();
    fields["server_id"] = config.ensemble ? static_cast<int>(config.ensemble->self) : 0;
    fields["client_port_listen_backlog"] = config.net.backlog;
    return result;
}

/// The lines of zoo.cfg that have an effect, without secrets.
CommandResult initial_configuration(const config::Config& config) {
    std::string lines;
    for (const auto& setting : config.settings) {
        if (setting.source == "default" || setting.source == "derived" || setting.source == "command line") continue;
        lines += fmt::format("{}={}\n", setting.key, setting.value);
    }
    return {.fields = {{"initial_configuration", std::move(lines)}}};
}

void add_system(CommandJson& fields, const server::Environment& environment) {
    fields["os.name"] = environment.os_name;
    fields["os.arch"] = environment.os_arch;
    fields["os.version"] = environment.os_version;
    fields["user.name"] = environment.user_name;
    fields["user.home"] = environment.user_home;
    fields["user.dir"] = environment.user_dir;
}

CommandResult environment_of(const config::Config&) {
    const auto environment = server::environment();
    CommandResult result;
    auto& fields = result.fields;
    fields["zookeeper.version"] = server::zookeeper_version_text();
    fields["zabd.version"] = server::zabd_version();
    fields["host.name"] = environment.host_name;
    for (const auto* name : {"version", "vendor", "home", "class.path", "library.path", "io.tmpdir", "compiler"})
        fields[std::string("java.") + name] = "<NA>";
    add_system(fields, environment);
    fields["os.memory.free"] = fmt::format("{}MB", environment.memory_free_mb);
    fields["os.memory.max"] = fmt::format("{}MB", environment.memory_max_mb);
    fields["os.memory.total"] = fmt::format("{}MB", environment.memory_total_mb);
    return result;
}

CommandResult system_properties(const config::Config&) {
    CommandResult result;
    result.fields = {{"file.separator", "/"}, {"line.separator", "\n"}, {"path.separator", ":"}};
    add_system(result.fields, server::environment());
    return result;
}

CommandResult ruok(const config::Config&) { return {}; }
CommandResult trace_mask(const config::Config&) { return {.fields = {{"tracemask", kTraceMask}}}; }
/// ZooKeeper's answer if the mask is missing. For a request with a mask see run().
CommandResult set_trace_mask(const config::Config&) {
    return command_error("setTraceMask requires long traceMask argument");
}
/// There are no statistics of observer connections.
CommandResult observer_reset(const config::Config&) { return {}; }

struct Command {
    const char* name;
    std::vector<const char*> aliases;
    std::variant<CommandAnswer (*)(Services&), CommandAnswer (*)(Services&, PathVisibility)>
        answer;            // the latter has paths
    bool costly = false;   // returns a list, so the answer is cached
    bool changes = false;  // has a side effect, so the role operator is needed
};

const std::vector<Command>& commands() {
    static const std::vector<Command> all{
        {"configuration", {"conf", "config"}, immediate<configuration>},
        {"connection_stat_reset", {"crst"}, connection_stat_reset_command, false, true},
        {"connections", {"cons"}, connections_command, true},
        {"dirs", {}, dirs_command},
        {"dump", {}, dump_command, true},
        {"environment", {"env", "envi"}, immediate<environment_of>},
        {"get_trace_mask", {"gtmk"}, immediate<trace_mask>},
        {"hash", {}, hash_command},
        {"initial_configuration", {"icfg"}, immediate<initial_configuration>},
        {"is_read_only", {"isro"}, is_read_only_command},
        {"last_snapshot", {"lsnp"}, last_snapshot_command},
        {"leader", {"lead"}, leader_command},
        {"monitor", {"mntr"}, monitor_command},
        {"observer_connection_stat_reset", {"orst"}, immediate<observer_reset>, false, true},
        {"observers", {"obsr"}, observers_command},
        {"ruok", {}, immediate<ruok>},
        {"server_stats", {"srvr"}, server_stats_command},
        {"set_trace_mask", {"stmk"}, immediate<set_trace_mask>, false, true},
        {"stat_reset", {"srst"}, stat_reset_command, false, true},
        {"stats", {"stat"}, stats_command, true},
        {"system_properties", {"sysp"}, immediate<system_properties>},
        {"voting_view", {}, voting_view_command},
        {"watch_summary", {"wchs"}, watch_summary_command, true},
        {"watches", {"wchc"}, watches_command, true},
        {"watches_by_path", {"wchp"}, watches_by_path_command, true},
        {"zabstate", {}, zab_state_command},
    };
    return all;
}

// --- responses -------------------------------------------------------------------------------------------------------

std::string text_of(CommandResult result, std::string_view command) {
    if (!result.error.empty()) result.fields = CommandJson::object();
    result.fields["command"] = command;
    result.fields["error"] = result.error.empty() ? CommandJson() : CommandJson(result.error);
    return result.fields.dump(2, ' ', false, CommandJson::error_handler_t::replace) + "\n";
}

http::Response response(std::string body, unsigned status = 200) {
    http::Response answer;
    answer.status = status;
    answer.body = std::move(body);
    return answer;
}

std::string escaped(std::string_view text) {
    std::string html;
    for (const char one : text) {
        switch (one) {
            case '&': html += "&amp;"; break;
            case '<': html += "&lt;"; break;
            case '>': html += "&gt;"; break;
            case '"': html += "&quot;"; break;
            case '\'': html += "&#39;"; break;
            default: html.push_back(one);
        }
    }
    return html;
}

http::Response list(const config::Config& config) {
    std::string html = "<!DOCTYPE html>\n<html lang=\"en\"><head><title>Commands</title></head><body>\n";
    for (const auto& command : commands()) {
        const auto address = escaped(fmt::format("{}/{}", config.admin.command_url, command.name));
        html += fmt::format("<a href=\"{}\">{}</a>\n<br/>\n", address, escaped(command.name));
    }
    auto answer = response(html + "</body></html>\n");
    answer.content_type = "text/html; charset=utf-8";
    answer.headers.emplace_back("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
    return answer;
}

/// The answer to an unsupported command. Status 501, so that scripts notice it.
http::Response not_supported(std::string_view command, std::string why) {
    return response(text_of(command_error(std::move(why)), command), 501);
}

/// Caches the answers of commands that return lists, so that frequent requests do not slow down the server. An answer
/// is given again only to a caller who may see the same paths.
class AnswerCache {
public:
    [[nodiscard]] std::optional<std::string> answer(const Command& command, const PathVisibility& visibility) const {
        const auto found = answers_.find(command.name);
        if (found == answers_.end() || steady_clock::now() - found->second.at >= kCacheTime) return std::nullopt;
        return found->second.visibility == visibility ? std::optional(found->second.body) : std::nullopt;
    }
    void keep(const Command& command, const PathVisibility& visibility, const std::string& body) {
        if (command.costly) answers_[command.name] = {body, visibility, steady_clock::now()};
    }

private:
    struct Answer {
        std::string body;
        PathVisibility visibility;
        steady_clock::time_point at;
    };
    std::map<std::string, Answer, std::less<>> answers_;
};

/// Some of these commands have side effects although they are GET requests, so a page of another site could trigger
/// them in the user's browser.
bool from_other_site(const http::Request& request) {
    const auto site = request.header("sec-fetch-site");
    return !site.empty() && site != "same-origin" && site != "none";
}

asio::awaitable<http::Response> run(Services& services, AnswerCache& cache, const Command& command, Call call) {
    if (command.changes && from_other_site(call.request))
        co_return error_reply(403, "Forbidden", "a page of another site may not call a command with side effects");
    if (std::string_view(command.name) == "set_trace_mask" && call.request.parameter("traceMask"))
        co_return not_supported(command.name, "zabd has no trace mask");
    const bool has_paths = command.answer.index() == 1;
    const auto visibility = has_paths ? PathVisibility::of(call.caller) : PathVisibility{};
    if (auto body = cache.answer(command, visibility)) co_return response(std::move(*body));
    auto task = has_paths ? std::get<1>(command.answer)(services, visibility) : std::get<0>(command.answer)(services);
    auto result = co_await std::move(task);
    auto body = text_of(std::move(result), command.name);
    cache.keep(command, visibility, body);
    co_return response(std::move(body));
}

/// The list of commands, and the error for unknown ones. ZooKeeper answers both with 200.
asio::awaitable<http::Response> others(Services& services, Call call) {
    if (call.rest.empty() || call.rest == "/") co_return list(services.config);
    const auto name = call.rest.substr(1);
    co_return response(text_of(command_error("Unknown command: " + name), name), 404);
}

}  // namespace

http::Response command_reply(CommandResult result, std::string_view command, unsigned status) {
    return response(text_of(std::move(result), command), status);
}

CommandResult too_many(const char* what, const char* address) {
    return command_error(fmt::format("there are more than {} {}: use {} instead", kCommandItemsMax, what, address));
}

void add_command_routes(Router& router, Services& services) {
    const auto& url = services.config.admin.command_url;
    auto cache = std::make_shared<AnswerCache>();
    router.add(
        {"GET", url + "*", AccessRole::kMonitor, [&services](Call call) { return others(services, std::move(call)); }});
    for (const auto& command : commands()) {
        auto names = command.aliases;
        names.insert(names.begin(), command.name);
        for (const auto* name : names) {
            const auto path = fmt::format("{}/{}", url, name);
            const auto handler = [&services, cache, &command](Call call) {
                return run(services, *cache, command, std::move(call));
            };
            if (std::string_view(name) == "ruok") {
                router.add_probe(path, handler);
            } else {
                const auto reads = command.answer.index() == 1 ? AccessRole::kReader : AccessRole::kMonitor;  // paths
                router.add_list(command.costly ? kScanWorkBytes : 0,
                                {"GET", path, command.changes ? AccessRole::kOperator : reads, handler});
            }
        }
    }
}

}  // namespace zabd::admin
