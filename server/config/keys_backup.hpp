// Apply the keys for backups, the archive and the scrubber. For the table in keys.cpp.
#pragma once

#include "server/config/key_values.hpp"

namespace zabd::server {

KeyOutcome set_archive_directory(ConfigDraft& draft, std::string_view value);
KeyOutcome set_archive_command(ConfigDraft& draft, std::string_view value);
KeyOutcome set_repairs(ConfigDraft& draft, std::string_view value);

/// For members that have the unit of their key.
template <auto kMember, std::int64_t kMin>
KeyOutcome set_backup_number(ConfigDraft& draft, std::string_view value) {
    using Number = std::remove_reference_t<decltype(draft.config.backup.*kMember)>;
    return with_number(value, {.min = kMin}, [&](std::int64_t n) { draft.config.backup.*kMember = Number(n); });
}

template <auto kMember>
KeyOutcome set_backup_flag(ConfigDraft& draft, std::string_view value) {
    return with_flag(value, [&](bool yes) { draft.config.backup.*kMember = yes; });
}

}  // namespace zabd::server
