#include "server/config/keys_backup.hpp"

namespace zabd::server {

KeyOutcome set_archive_directory(ConfigDraft& draft, std::string_view value) {
    if (value.empty()) return error("is empty. Write a directory or remove the line");
    draft.config.backup.archive_directory = value;
    if (std::error_code ignored; std::filesystem::is_directory(value, ignored)) return accepted();
    return warning("is not a directory. Nothing is archived until you create or mount it");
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
