// One page of the audit logs of several members, newest first, and the cursor of the next page.
//
// Order     by the records' timestamps. Each member scans a limited amount per page. So a page ends as soon as some
//           member could have an unscanned record that is newer than the next candidate.
// Format    A cursor is "1@P,3@P": the members that have more records, each with its position (AuditQuery::cursor). A
//           member that did not answer stays in the cursor.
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
    std::string next;  // empty: no member that answered has more records
};
/// Merges `found`, the members' results from the positions in `asked`.
[[nodiscard]] AuditPage audit_page(AuditCursors asked, const std::map<ServerId, AuditResults>& found,
                                   std::size_t limit);

}  // namespace zabd::admin
