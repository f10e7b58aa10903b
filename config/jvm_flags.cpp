#include "config/jvm_flags.hpp"

#include "base/text.hpp"
#include "config/key_sources.hpp"
#include "config/script_running.hpp"
#include "config/script_trust.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <sstream>
#include <string_view>
#include <utility>

namespace zabd::config {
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

/// False if there is nothing to run, as with an empty file or a link to /dev/null.
Result<bool> is_script(const std::filesystem::path& file) {
    const auto refuse = [&](std::string_view why) {
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{} {}. It may set ZooKeeper's flags: correct that, or remove it",
                                   printable(file.string()), why));
    };
    std::error_code error;
    const auto status = std::filesystem::status(file, error);
    const bool absent = status.type() == std::filesystem::file_type::not_found;
    if (absent && std::filesystem::is_symlink(file, error)) return refuse("is a link to a file that does not exist");
    if (absent || is_directory(status) || is_character_file(status)) return false;
    if (!is_regular_file(status)) return refuse("cannot be read by this user");
    return std::filesystem::file_size(file, error) != 0;
}

Result<std::vector<std::filesystem::path>> scripts_to_run(const std::filesystem::path& file, bool are_sourced) {
    std::vector<std::filesystem::path> scripts;
    for (const auto& script : scripts_beside(file)) {
        if (are_sourced && script.filename() != "environment") continue;
        const bool found = ZABD_TRY(is_script(script));
        if (found) scripts.push_back(script);
    }
    return scripts;
}

Result<void> check_trusted(const std::vector<std::filesystem::path>& scripts) {
    for (const auto& script : scripts) {
        const auto open = first_writable_by_others({script}, ::geteuid());
        if (open.empty()) continue;
        return failure(ErrorKind::kBadConfig,
                       fmt::format("{} may set ZooKeeper's flags, but zabd does not run it, because another user can "
                                   "change {}. Run zabd as its owner, and let nobody else write it (chmod go-w). Or "
                                   "add --run-scripts, if you trust that user",
                                   printable(script.string()), printable(open.string())));
    }
    return {};
}

/// Splits at blanks, as the shell does that starts the JVM.
Flags flags_in(const GetEnvironment& variables) {
    Flags flags;
    for (const auto* name : kFlagVariables) {
        const char* value = variables(name);
        std::istringstream words(value != nullptr ? value : "");
        for (std::string word; words >> word;) flags.push_back({.text = word, .place = name});
    }
    return flags;
}

Result<Flags> flags_after(const std::vector<std::filesystem::path>& scripts, const std::filesystem::path& file,
                          bool asked_for) {
    if (!asked_for) ZABD_TRY(check_trusted(scripts));
    const auto values = ZABD_TRY(run_scripts(
        {.configuration = file, .scripts = scripts, .variables = kFlagVariables, .checks_subshells = !asked_for}));
    return flags_in([&](const char* name) { return values.at(name).c_str(); });
}

Flags flags_without_scripts(const GetEnvironment& environment) {
    // Only Debian's script means ZooKeeper by JAVA_OPTS.
    return flags_in(
        [&](const char* name) { return std::string_view(name) == "JAVA_OPTS" ? nullptr : environment(name); });
}

/// If zoo.cfg is a link into ZooKeeper's directory, that has scripts too. They count only if they are linked as well.
Result<void> check_no_script_is_left_behind(const std::filesystem::path& file) {
    std::error_code error;
    const auto target = std::filesystem::canonical(file, error);
    if (error) return {};
    for (const auto& script : scripts_beside(target)) {
        if (std::filesystem::exists(file.parent_path() / script.filename(), error)) continue;
        if (!is_script(script).value_or(true)) continue;
        return failure(
            ErrorKind::kBadConfig,
            fmt::format("{} is a link, and {} beside its target may set ZooKeeper's flags. Link that too, or "
                        "put an empty {} beside the link",
                        printable(file.string()), printable(script.string()), script.filename().string()));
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

std::vector<std::filesystem::path> scripts_beside(const std::filesystem::path& configuration) {
    std::error_code ignored;
    const auto directory = std::filesystem::absolute(configuration, ignored).parent_path();
    std::vector<std::filesystem::path> paths;
    paths.reserve(kScriptNames.size());
    for (const auto* name : kScriptNames) paths.push_back(directory / name);
    return paths;
}

bool scripts_are_asked_for(const std::filesystem::path& configuration, Scripts scripts) {
    std::error_code ignored;
    const auto directory = std::filesystem::absolute(configuration, ignored).parent_path();
    return scripts == Scripts::kRun || std::filesystem::equivalent(directory, kServiceDirectory, ignored);
}

Result<Flags> read_jvm_flags(const std::filesystem::path& configuration, const GetEnvironment& environment,
                             Scripts scripts) {
    std::error_code ignored;
    const auto file = std::filesystem::absolute(configuration, ignored);
    const bool are_sourced = environment("ZABD_SCRIPTS_ARE_SOURCED") != nullptr;
    const auto found = ZABD_TRY(scripts_to_run(file, are_sourced));
    ZABD_TRY(check_no_script_is_left_behind(file));
    auto flags =
        ZABD_TRY(found.empty() ? flags_without_scripts(environment)
                               : flags_after(found, file, are_sourced || scripts_are_asked_for(file, scripts)));
    for (const auto& flag : flags) ZABD_TRY(check_plain(flag));
    std::ranges::move(unread_settings(environment), std::back_inserter(flags));
    // A word without a dash sets nothing. It stays only to be refused if it was meant to control access.
    std::erase_if(flags, [](const JvmFlag& flag) { return !flag.text.starts_with('-') && !affects_zabd(flag.text); });
    return flags;
}

}  // namespace zabd::config
