// One page of the audit logs of several members, newest first, and the cursor of the next page.
//
// Order     by the time in the records. A member reads only so much for a page, so the page ends where a member could
//           still have a newer record than the next one.
// Cursor    "1@P,3@P": the members that have more, each with its own place (AuditQuery::cursor). One that was missing
//           stays in it.
// Effects   none.
#pragma once

#include "admin/audit/audit_log.hpp"
#include "base/ids.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::admin {

using AuditCursors = std::map<ServerId, std::string>;

/// nullopt: it is malformed.
[[nodiscard]] std::optional<AuditCursors> parse_audit_cursor(std::string_view cursor);

struct AuditPage {
    std::vector<std::pair<ServerId, AuditRecord>> records;
    std::string next;  // empty: those that have answered have no more
};
/// `found`: what the members have found from the places in `asked`.
[[nodiscard]] AuditPage audit_page(AuditCursors asked, const std::map<ServerId, AuditResults>& found,
                                   std::size_t limit);

}  // namespace zabd::admin
