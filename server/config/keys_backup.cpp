#include "server/config/keys_backup.hpp"

#include <unistd.h>

#include <cerrno>

namespace zabd::server {

KeyOutcome set_archive_directory(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return error("is empty. Write a directory or remove the line");
    draft.config.backup.archive_directory = value;
    const auto& directory = draft.config.backup.archive_directory;
    if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
        return warning("is not a directory. Nothing is archived until you create or mount it");
    if (::access(directory.c_str(), R_OK | W_OK | X_OK) == 0) return accepted();
    return warning(errno == EROFS ? "is read-only. Mount it for writing, and under systemd add it to ReadWritePaths"
                                  : "is not writable. The server's user must own it, with the same uid on all members");
}

KeyOutcome set_archive_command(ConfigDraft& draft, std::string_view value) {
    draft.config.backup.archive_command = value;
    const bool names_file = value.contains("%p") || value.contains("%f");
    return with_secret_value(names_file ? accepted() : error("has no %p, which stands for the file to archive"));
}

KeyOutcome set_repairs(ConfigDraft& draft, std::string_view value) {
    return with_bool(value, [&](bool yes) { return draft.config.backup.repairs = yes, accepted(); });
}

}  // namespace zabd::server
