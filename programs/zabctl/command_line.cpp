#include "programs/zabctl/command_line.hpp"

#include "base/number.hpp"
#include "base/suggestions.hpp"
#include "programs/zabctl/version.hpp"
#include "programs/zabctl/zkcli_syntax.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace zabd::zabctl {
namespace {

constexpr const char* kConfigVariable = "ZABCTL_CONFIG";
constexpr const char* kBundleVariable = "ZABD_BUNDLE";
constexpr const char* kTokenFileVariable = "ZABD_TOKEN_FILE";
constexpr const char* kAbout =
    "Command line and interactive shell for zabd and Apache ZooKeeper. Without a command, starts the shell.";

CLI::Option* duration_option(CLI::App& app, const char* name, std::int64_t& ms, const char* about) {
    return app.add_option(name, ms, about)
        ->transform(time_in_ms())
        ->check(above_zero())
        ->type_name(kTimeType)
        ->take_last()
        ->capture_default_str();
}

/// How to avoid the surplus word `extra`; empty if unknown.
std::string hint_for(const std::string& extra, const CLI::App* parser) {
    if (extra.starts_with('#')) return " (write a comment on a line of its own)";
    if (parser != nullptr && extra.starts_with("--")) {
        std::vector<std::string> names;
        for (const auto* option : parser->get_options()) names.push_back(option->get_name());
        if (const auto meant = closest_name(extra, names); meant.starts_with("--"))
            return " (did you mean " + meant + "?)";
    }
    if (parser != nullptr && parser->get_name() == "import") return " (put -f before the file)";
    if (parser != nullptr && parser->get_name() == "set" && parse_number<unsigned>(extra))
        return " (put -v before a version, or quote data that contains blanks)";
    if (!parser || !parser->get_option_no_throw("data")) return {};
    if (extra.starts_with('-')) return " (put -- before data that begins with a dash)";
    return " (quote data that contains blanks: 'a b')";
}

/// An unset variable in a script leaves an empty word, or none, so that an option takes the next one as its value.
/// Either would silently select the default. An empty path gets its own message later.
void require_values(const CLI::App& parser) {
    for (const auto* option : parser.get_options()) {
        if (option->get_expected_min() == 0) continue;
        const auto type = option->get_type_name();
        for (const auto& value : option->results()) {
            if (value.empty() && type != kDataType && type != kPathType)
                throw CLI::ValidationError(option->get_name(), "it is empty");
            const bool is_syntax = value == "--"
                                       ? type != kDataType
                                       : value.starts_with('-') && parser.get_option_no_throw(value) != nullptr;
            if (!option->get_positional() && is_syntax)
                throw CLI::ValidationError(option->get_name(), "its value is missing before " + value);
        }
    }
}

/// The parser of a command with a job (job/job_runner.hpp) takes an unknown option for a word of the program.
void require_known_options(const CLI::App& app, const std::vector<std::string>& words) {
    const auto mark = std::ranges::find(words, "--");
    for (const auto* parser : app.get_subcommands()) {
        if (parser->get_option_no_throw("--kill-after") == nullptr || mark == words.end()) continue;
        const auto rest = parser->remaining();
        for (const auto& word : rest)
            if (word.starts_with("--") && std::ranges::count(rest, word) > std::count(mark, words.end(), word))
                throw Failure(kUsage, fmt::format("`{}` has no option {}{}; nothing was run", parser->get_name(), word,
                                                  hint_for(word, parser)));
    }
}

/// The last --server counts, so that a call can override an alias. But it must not silently change what paths mean.
void require_one_chroot(const std::vector<std::string>& servers) {
    for (const auto& server : servers)
        if (parse_server(server).chroot != parse_server(servers.back()).chroot)
            throw Failure(kUsage, "--server is given several times, with different chroots; give it once");
}

/// CLI11 treats an empty variable as an unset one, which would select other servers, or drop TLS.
void require_value_in(const char* variable) {
    const char* value = std::getenv(variable);
    if (value != nullptr && *value == '\0')
        throw Failure(kUsage, fmt::format("{} is empty; give it a value, or unset it", variable));
}

}  // namespace

CommandLine::CommandLine(Place place, Settings defaults)
    : app_(place == Place::kProcess ? kAbout : "", place == Place::kProcess ? "zabctl" : ""),
      place_(place),
      settings_(std::move(defaults)),
      timeout_ms_(settings_.timeout.count()),
      session_timeout_ms_(settings_.session_timeout.count()) {
    declare_json(app_);
    app_.require_subcommand(0, 1);
    if (place == Place::kProcess) declare_settings();
    declare_commands(place);
}

/// Declared for the program and for each command, so that it may stand before or after the command.
void CommandLine::declare_json(CLI::App& parser) {
    parser.add_flag(kJsonFlag, settings_.json, "Print JSON: one value, or one value per line for streams");
}

void CommandLine::declare_settings() {
    app_.add_option("--server", settings_.server,
                    "Connection string, with an optional chroot: host:port,host:port/chroot")
        ->envname(kServerVariable)
        ->take_last()
        ->capture_default_str();
    duration_option(app_, "--timeout", timeout_ms_,
                    "How long to wait for a session and for each reply: 10s, 2m, or a number of ms");
    duration_option(app_, "--session-timeout", session_timeout_ms_, "Session timeout to request from the server");
    app_.add_option("--auth", identity_words_,
                    "Authenticate with scheme:credentials, such as digest:bob:secret; can be repeated")
        ->allow_extra_args(false);
    app_.add_option("--token-file", keys_["token-file"],
                    "Authenticate with the token in this file (default: ZABD_TOKEN)")
        ->envname(kTokenFileVariable);
    app_.add_option(
        "--bundle", source_.bundle,
        "Directory that zabd init has written for an application, in place of --config (default: ZABD_BUNDLE)");
    app_.add_option(
        "--config", source_.config_file,
        "Configuration file, which can also hold passwords (default: ZABCTL_CONFIG, or ~/.config/zabctl.conf)");
    app_.add_option("--tls-ca", keys_["tls-ca"], "Use TLS, and trust the CA certificates in this file");
    app_.add_option("--tls-cert", keys_["tls-cert"], "Use mutual TLS (mTLS) with the client certificate in this file");
    app_.add_option("--tls-key", keys_["tls-key"], "File with the private key, if --tls-cert does not contain it");
    app_.add_option("--tls-server-name", keys_["tls-server-name"],
                    "Host name to verify in server certificates (default: the host in --server)");
    app_.add_flag("--kerberos", kerberos_, "Authenticate with Kerberos (SASL), using the ticket from kinit");
    app_.add_flag("--read-only", settings_.read_only,
                  "Also connect to a server without a quorum; its data may be stale");
    app_.add_flag("--version", version_, "Print the version of zabctl");
}

void CommandLine::declare_commands(Place place) {
    for (const auto& family : command_families()) {
        for (const auto& entry : family.commands) {
            if (entry.use == CommandUse::kShellOnly && place == Place::kProcess &&
                !(settings_.zkcli && entry.name == "quit"))
                continue;
            auto* parser = app_.add_subcommand(std::string(entry.name), std::string(entry.summary));
            parser->group(std::string(family.title))->ignore_case()->fallthrough();
            commands_.push_back(entry.make());
            declare_json(*parser);
            commands_.back()->declare(*parser);
            parsers_.push_back(parser);
        }
    }
}

std::optional<ZkCliCall> CommandLine::zkcli_call(const std::vector<std::string>& typed) const {
    const auto at = command_index(typed);
    if (!settings_.zkcli || settings_.json || at == typed.size()) return std::nullopt;
    return ZkCliCall::of({typed.begin() + static_cast<std::ptrdiff_t>(at), typed.end()});
}

Output CommandLine::output_for(const std::vector<std::string>& typed, std::size_t line) const {
    const bool json = settings_.json || (stage_ != Stage::kDone && std::ranges::count(typed, kJsonFlag) != 0);
    Output output(json, line);
    // An error in the settings is not one of the command.
    if (auto call = zkcli_call(typed); settings_.zkcli && !json && (call || stage_ != Stage::kDone))
        output.imitate_zkcli(stage_ == Stage::kSettings ? std::nullopt : std::move(call));
    return output;
}

Invocation CommandLine::parse(const std::vector<std::string>& typed) {
    const auto words = translate_zkcli(typed);
    if (const auto at = command_index(words); at < words.size() && !find(words[at])) throw unknown_command(words, at);
    try {
        app_.parse(std::vector<std::string>(words.rbegin(), words.rend()));  // CLI11 expects them in reverse
        require_known_options(app_, words);
        require_values(app_);
        if (!zkcli_call(typed))
            for (const auto* parser : app_.get_subcommands()) require_values(*parser);
    } catch (const CLI::CallForHelp&) {
        return {settings_, nullptr, app_.help()};  // of the command, if one is named
    } catch (const CLI::ExtrasError& error) {
        require_known_options(app_, words);
        throw usage_failure(error);
    } catch (const CLI::ParseError& error) {
        throw usage_failure(error);
    }
    if (version_) return {settings_, nullptr, fmt::format("zabctl {}\n", version())};
    settings_.timeout = client::Millis(timeout_ms_);
    settings_.session_timeout = client::Millis(session_timeout_ms_);
    if (const auto call = zkcli_call(typed)) {
        call->require_arguments();
        if (const auto notice = call->deprecation(); !notice.empty()) Output(false).message(notice);
    }
    stage_ = Stage::kSettings;
    if (place_ == Place::kProcess) add_stored_settings();
    for (const auto& word : identity_words_) settings_.identities.push_back(parse_identity(word));
    if (!settings_.zkcli) require_complete(settings_);
    if (settings_.zkcli) static_cast<void>(parse_server(settings_.server));
    stage_ = Stage::kDone;
    Invocation invocation{settings_, nullptr, {}};
    for (std::size_t i = 0; i < parsers_.size(); ++i) {
        if (parsers_[i]->parsed()) invocation.command = std::move(commands_[i]);
    }
    if (invocation.command)
        invocation.command->check_words(
            {words.begin() + static_cast<std::ptrdiff_t>(std::min(command_index(words) + 1, words.size())),
             words.end()});
    return invocation;
}

void CommandLine::add_stored_settings() {
    if (app_.count("--server") == 0) require_value_in(kServerVariable);
    if (app_.count("--server") > 1 && !settings_.zkcli) require_one_chroot(app_.get_option("--server")->results());
    if (app_.count("--token-file") == 0) require_value_in(kTokenFileVariable);
    complete_source();
    if (kerberos_) keys_["kerberos"] = "true";
    const auto stored = stored_settings(source_, keys_);
    if (app_.count("--server") == 0) settings_.server = stored.server;
    settings_.identities = stored.identities;
    settings_.tls = stored.tls;
    settings_.sasl = stored.sasl;
    settings_.token = stored.token;
    settings_.request_bytes_max = stored.request_bytes_max;
}

/// Either option overrides both variables.
void CommandLine::complete_source() {
    const bool has_option = !source_.config_file.empty() || !source_.bundle.empty();
    const auto value_of = [](const char* variable) {
        require_value_in(variable);
        const char* value = std::getenv(variable);
        return value == nullptr ? "" : value;
    };
    if (!has_option) source_ = {value_of(kConfigVariable), value_of(kBundleVariable)};
    if (!source_.config_file.empty() && !source_.bundle.empty())
        throw Failure(kUsage, has_option ? "give either --bundle or --config"
                                         : fmt::format("set either {} or {}", kBundleVariable, kConfigVariable));
}

CLI::App* CommandLine::find(std::string_view name) {
    const auto found = std::find_if(parsers_.begin(), parsers_.end(),
                                    [&](const CLI::App* parser) { return parser->check_name(std::string(name)); });
    return found == parsers_.end() ? nullptr : *found;
}

Failure CommandLine::unknown_command(const std::vector<std::string>& words, std::size_t at) {
    const auto& name = words[at];
    if (at > 0 && words[at - 1].ends_with(',')) {
        return {kUsage, fmt::format("there is no command '{}'; quote a server list that contains blanks. `help` lists "
                                    "all commands",
                                    name)};
    }
    for (const auto& family : command_families()) {
        for (const auto& entry : family.commands) {
            if (entry.name == name)
                return {kUsage,
                        fmt::format("`{}` works only in the shell; `help` lists all other commands", name),
                        {name + " works only in the shell"}};
        }
    }
    std::vector<std::string> names;
    names.reserve(parsers_.size());
    for (const auto* parser : parsers_) names.push_back(parser->get_name());
    const auto meant = suggest_command(name, names);
    const auto question = meant.empty() ? std::string() : fmt::format("; did you mean `{}`?", meant);
    return {kUsage,
            fmt::format("there is no command '{}'{} `help` lists all commands", name, meant.empty() ? ";" : question),
            zkcli_unknown_command(name)};
}

Failure CommandLine::usage_failure(const CLI::ParseError& error) {
    const auto chosen = app_.get_subcommands();
    const auto* parser = chosen.empty() ? nullptr : chosen.front();
    const auto extras = app_.remaining(true);
    return {kUsage, fmt::format("{}{}; `{}help{}` shows the usage", error.what(),
                                extras.empty() ? "" : hint_for(extras.front(), parser),
                                place_ == Place::kProcess ? "zabctl " : "", parser ? " " + parser->get_name() : "")};
}

}  // namespace zabd::zabctl
