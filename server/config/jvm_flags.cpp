#include "server/config/jvm_flags.hpp"

#include "base/text.hpp"
#include "server/config/key_sources.hpp"
#include "server/config/script_reading.hpp"
#include "server/config/script_running.hpp"
#include "server/config/script_variables.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <sstream>
#include <string_view>
#include <utility>

namespace zabd::server {
namespace {

constexpr const char* kServiceDirectory = "/etc/zabd";
constexpr std::array kScriptNames{"zookeeper-env.sh", "java.env", "environment"};  // in ZooKeeper's order
constexpr std::array kFlagVariables{"JAVA_TOOL_OPTIONS",
                                    "JDK_JAVA_OPTIONS",
                                    "SERVER_JVMFLAGS",
                                    "JVMFLAGS",
                                    "JAVA_OPTS",
                                    "KAFKA_HEAP_OPTS",
                                    "KAFKA_JVM_PERFORMANCE_OPTS",
                                    "KAFKA_JMX_OPTS",
                                    "KAFKA_OPTS",
                                    "EXTRA_ARGS",
                                    "PULSAR_EXTRA_OPTS",
                                    "_JAVA_OPTIONS"};

using Flags = std::vector<JvmFlag>;

Result<std::vector<std::filesystem::path>> scripts_in(const std::filesystem::path& directory, bool are_sourced) {
    std::vector<std::filesystem::path> scripts;
    for (const std::string_view name : kScriptNames) {
        if (are_sourced && name != "environment") continue;
        const auto text = read_script_file(directory / name);
        if (!text)
            return failure(ErrorKind::kBadConfig,
                           text.error().where + ". It may set ZooKeeper's flags: correct that, or remove it");
        if (*text) scripts.push_back(directory / name);
    }
    return scripts;
}

Result<Flags> flags_of(const ScriptVariables& variables) {
    Flags all;
    for (const auto* name : kFlagVariables) {
        const auto flags = ZABD_TRY(variables.flags_in(name));
        all.insert(all.end(), flags.begin(), flags.end());
    }
    return all;
}

Result<Flags> flags_by_running(std::span<const std::filesystem::path> scripts, const std::filesystem::path& file) {
    const auto values = ZABD_TRY(run_scripts({.configuration = file, .scripts = scripts, .variables = kFlagVariables}));
    return flags_of(ScriptVariables([&](const char* name) { return values.at(name).c_str(); }));
}

Result<Flags> flags_by_reading(std::span<const std::filesystem::path> scripts, const std::filesystem::path& file,
                               const GetEnvironment& environment) {
    const auto directory = file.parent_path();
    ScriptVariables variables([&](const char* name) -> const char* {
        if (std::string_view(name) == "JAVA_OPTS") return nullptr;  // only Debian's script means ZooKeeper by it
        if (std::string_view(name) == "ZOOCFG") return file.c_str();
        return std::string_view(name) == "ZOOCFGDIR" ? directory.c_str() : environment(name);
    });
    Result<void> analyzed;
    for (const auto& script : scripts)
        if (analyzed) analyzed = analyze_script(script, variables);
    auto flags = analyzed ? flags_of(variables) : std::unexpected(analyzed.error());
    if (flags) return flags;
    return failure(ErrorKind::kBadConfig,
                   flags.error().where +
                       ". zabd does not guess ZooKeeper's flags: start it with --run-scripts to "
                       "let bash run the script, or set the keys in zoo.cfg and remove the line");
}

/// If zoo.cfg is a link into ZooKeeper's directory, that has scripts too. They count only if they are linked as well.
Result<void> check_no_script_is_left_behind(const std::filesystem::path& file) {
    std::error_code error;
    const auto target = std::filesystem::canonical(file, error);
    for (const auto* name : kScriptNames) {
        if (error || std::filesystem::exists(file.parent_path() / name, error)) continue;
        const std::array script{target.parent_path() / name};
        const auto flags = flags_by_reading(script, target, [](const char*) { return nullptr; });
        if (flags && std::ranges::none_of(*flags, affects_zabd, &JvmFlag::text)) continue;
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{} is a link, and {} beside its target may set ZooKeeper's flags. Link that too, or "
                        "put an empty {} beside the link",
                        printable(file.string()), printable(script.front().string()), name));
    }
    return {};
}

/// Rejects a flag that a JVM might not read literally.
Result<void> check_plain(const JvmFlag& flag) {
    const auto refuse = [&](std::string_view why) {
        const auto name = printable(flag.text.substr(0, flag.text.find('=')));  // a value may be secret
        return failure(ErrorKind::kBadConfig, fmt::format("{}: {} {}", flag.place, name, why));
    };
    if (names_file_of_flags(flag.text))
        return refuse("names a file of flags, which zabd does not read. Put its flags in its place");
    // A shell leaves quotes in a variable alone. systemd and the JVM remove them.
    const auto value = std::string_view(flag.text).substr(flag.text.find('=') + 1);
    const bool quoted = flag.text.find_first_of("\"'") == 0 || value.find_first_of("\"'") == 0;
    if (quoted && affects_zabd(trimmed(flag.text, "\"'")))
        return refuse("has quotes that may or may not belong to it. Remove them, or set the key in zoo.cfg");
    return {};
}

/// The image's zkServer.sh lists what the container's environment says in vain, as pairs of words: VARIABLE NAME=VALUE.
/// They are returned without a dash, so that they set nothing.
Flags unread_settings(const GetEnvironment& environment) {
    const char* listed = environment("ZABD_UNREAD_SETTINGS");
    std::istringstream words(listed != nullptr ? listed : "");
    Flags settings;
    for (std::string variable, text; words >> variable >> text;) {
        text.erase(0, text.starts_with("-D") ? 2 : text.find_first_not_of('-'));
        settings.push_back({.text = text, .place = printable(variable)});
    }
    return settings;
}

}  // namespace

std::vector<std::filesystem::path> scripts_to_run(const std::filesystem::path& configuration, Scripts scripts) {
    std::error_code ignored;
    const auto directory = std::filesystem::absolute(configuration, ignored).parent_path();
    std::vector<std::filesystem::path> paths;
    if (scripts == Scripts::kRun || std::filesystem::equivalent(directory, kServiceDirectory, ignored))
        for (const auto* name : kScriptNames) paths.push_back(directory / name);
    return paths;
}

Result<Flags> read_jvm_flags(const std::filesystem::path& configuration, const GetEnvironment& environment,
                             Scripts scripts) {
    std::error_code ignored;
    const auto file = std::filesystem::absolute(configuration, ignored);
    ZABD_TRY(check_no_script_is_left_behind(file));
    const auto found = ZABD_TRY(scripts_in(file.parent_path(), environment("ZABD_SCRIPTS_ARE_SOURCED") != nullptr));
    const bool runs = !scripts_to_run(file, scripts).empty();
    auto flags =
        ZABD_TRY(runs && !found.empty() ? flags_by_running(found, file) : flags_by_reading(found, file, environment));
    for (const auto& flag : flags) ZABD_TRY(check_plain(flag));
    std::ranges::move(unread_settings(environment), std::back_inserter(flags));
    // A word without a dash sets nothing. It stays only to be refused if it was meant to control access.
    std::erase_if(flags, [](const JvmFlag& flag) { return !flag.text.starts_with('-') && !affects_zabd(flag.text); });
    return flags;
}

}  // namespace zabd::server
