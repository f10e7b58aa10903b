#include "config/optional_files.hpp"

#include "base/system/background_call.hpp"
#include "base/system/file_call.hpp"
#include "base/text.hpp"
#include "config/checks/mistakes.hpp"
#include "config/dynamic_files.hpp"
#include "storage/backup/store/environment.hpp"
#include "storage/backup/store/remote_address.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <system_error>

namespace zabd::config {
namespace {

// Each returns an empty text if the file is fine.

std::string archive_directory_flaw(const std::filesystem::path& directory) {
    const FileCall call(directory);
    if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
        return "is not a directory. Nothing is archived until you create or mount it";
    if (::access(directory.c_str(), R_OK | W_OK | X_OK) == 0) return {};
    return errno == EROFS ? "is read-only. Mount it for writing, and under systemd add it to ReadWritePaths"
                          : "is not writable. The server's user must own it, with the same uid on all members";
}

std::string environment_file_flaw(const std::filesystem::path& file) {
    const auto variables = backup::environment_with(file);
    return variables ? "" : "cannot be used, so nothing is archived: " + variables.error().where;
}

std::string wanted_file_flaw(const std::filesystem::path& file) {
    const auto wanted = read_wanted_members(file);
    return wanted ? "" : wanted.error().where;
}

std::string flaw_or_hang(std::string (*flaw_of)(const std::filesystem::path&), const std::filesystem::path& file) {
    if (file.empty()) return {};
    const BackgroundCall<std::string> check([flaw_of, file] { return flaw_of(file); });
    if (check.done_within(kOptionalFileWaitMax)) return check.result();
    return "does not answer. Check its disk or share";
}

}  // namespace

std::vector<std::string> archive_warnings(const Config& config) {
    std::vector<std::string> warnings;
    const auto check = [&](std::string_view key, auto* flaw_of, const std::filesystem::path& file) {
        const auto flaw = flaw_or_hang(flaw_of, file);
        if (flaw.empty()) return;
        const auto setting = std::ranges::find(config.settings, key, &Setting::key);
        const auto mistake = likely_mistake(file.string(), false);
        warnings.push_back(fmt::format("{}{}={} {}{}", setting == config.settings.end() ? "" : setting->source + ": ",
                                       key, printable(file.string()), flaw, mistake.empty() ? "" : ". " + mistake));
    };
    const auto& keys = config.backup;
    if (!backup::RemoteAddress::is_meant(keys.archive_directory.string()))  // which may hold a secret
        check("zabd.archive.directory", archive_directory_flaw, keys.archive_directory);
    check("zabd.archive.environmentFile", environment_file_flaw, keys.archive_environment_file);
    return warnings;
}

std::string wanted_members_warning(const Config& config) {
    const auto flaw = flaw_or_hang(wanted_file_flaw, config.wanted_members_file);
    return flaw.empty() ? "" : "wanted members: " + flaw;
}

}  // namespace zabd::config
