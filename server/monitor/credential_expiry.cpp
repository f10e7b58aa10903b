#include "server/monitor/credential_expiry.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {
namespace {

using Record = znode::CredentialTable::Entry;

Millis span_between(WallTime from, WallTime to) { return Millis(std::to_underlying(to) - std::to_underlying(from)); }

bool is_still_used(const Record& old, WallTime replaced, const core::CredentialUses& uses, WallTime now) {
    const auto found = uses.find(old.fingerprint);
    if (found == uses.end()) return false;
    const auto& use = found->second;
    return use.connections > 0 || (use.at > replaced && span_between(use.at, now) < std::chrono::days(1));
}

std::vector<const Record*> expiring_records(const znode::CredentialTable& table, const core::CredentialUses& uses,
                                            WallTime now) {
    const auto holder_of = [](const Record& one) { return std::pair(one.kind, std::string_view(one.name)); };
    std::vector<const Record*> expiring;
    std::map<std::pair<znode::Credential::Kind, std::string_view>, WallTime> replaced;  // 0: it has no successor
    table.for_each([&](const Record& one) {
        if (!znode::expires_soon(one, now)) return true;
        expiring.push_back(&one);
        replaced[holder_of(one)] = {};
        return true;
    });
    if (expiring.empty()) return {};
    table.for_each([&](const Record& one) {
        const bool lasts = !one.revoked && (!one.expires || *one.expires > now) && !znode::expires_soon(one, now);
        if (const auto old = replaced.find(holder_of(one)); lasts && old != replaced.end())
            old->second = std::max(old->second, one.issued);
        return true;
    });
    std::erase_if(expiring, [&](const Record* one) {
        const auto at = replaced.at(holder_of(*one));
        return at != WallTime{} && !is_still_used(*one, at, uses, now);
    });
    return expiring;
}

}  // namespace

const std::string& CredentialExpiry::warning(const znode::CredentialTable& table, const core::CredentialUses& uses,
                                             WallTime now) {
    if (table.is_same(table_) && std::chrono::abs(span_between(checked_at_, now)) < std::chrono::seconds(1))
        return warning_;
    table_ = table;
    checked_at_ = now;
    warning_.clear();
    const auto expiring = expiring_records(table, uses, now);
    if (expiring.empty()) return warning_;
    const auto* first = std::ranges::min(expiring, {}, &Record::expires);
    const auto days = std::chrono::ceil<std::chrono::days>(span_between(now, *first->expires)).count();
    warning_ = fmt::format("{} within {}. See zabctl credential list, and replace or revoke {}",
                           expiring.size() == 1 ? "a credential expires"
                                                : fmt::format("{} credentials expire soon, the first", expiring.size()),
                           days == 1 ? "a day" : fmt::format("{} days", days), expiring.size() == 1 ? "it" : "them");
    return warning_;
}

}  // namespace zabd::server
