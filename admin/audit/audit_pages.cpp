#include "admin/audit/audit_pages.hpp"

#include "base/number.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace zabd::admin {
namespace {

/// One member's records that are not merged yet.
struct AuditMergeSource {
    ServerId server{};
    const AuditResults* found = nullptr;
    std::size_t taken = 0;

    [[nodiscard]] bool has_record() const { return taken < found->records.size(); }
    [[nodiscard]] bool has_more() const { return has_record() || !found->next.empty(); }
    /// An upper bound for the time of the remaining records. On a tie, an already fetched record comes first.
    [[nodiscard]] std::pair<std::string_view, bool> newest() const {
        if (has_record()) return {found->records[taken].time, true};
        return {found->next.empty() ? std::string_view() : found->reached, false};
    }
    [[nodiscard]] const std::string& position() const {
        return has_record() ? found->records[taken].position : found->next;
    }
};

}  // namespace

std::optional<AuditCursors> parse_audit_cursor(std::string_view cursor) {
    AuditCursors cursors;
    while (!cursor.empty()) {
        auto entry = take_until(",", cursor);
        const auto server = take_number_before<std::uint32_t>('@', entry);
        if (!server) return std::nullopt;
        cursors[ServerId{*server}] = entry;
    }
    return cursors;
}

AuditPage audit_page(AuditCursors asked, const std::map<ServerId, AuditResults>& found, std::size_t limit) {
    std::vector<AuditMergeSource> rests;
    rests.reserve(found.size());
    for (const auto& [server, one] : found) rests.push_back({server, &one});
    AuditPage page;
    while (!rests.empty() && page.records.size() < limit) {
        auto& rest = *std::ranges::max_element(rests, {}, &AuditMergeSource::newest);
        if (!rest.has_record()) break;
        page.records.emplace_back(rest.server, rest.found->records[rest.taken++]);
    }
    if (std::ranges::none_of(rests, &AuditMergeSource::has_more)) return page;
    for (const auto& rest : rests) {
        asked[rest.server] = rest.position();
        if (!rest.has_more()) asked.erase(rest.server);
    }
    for (const auto& [server, position] : asked)
        page.next += fmt::format("{}{}@{}", page.next.empty() ? "" : ",", std::to_underlying(server), position);
    return page;
}

}  // namespace zabd::admin
