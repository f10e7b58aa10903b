#include "zab/tenant_guard.hpp"

#include "zab/membership.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {

void TenantGuard::on(const ReportReceived& received) {
    if (std::ranges::count(received.report.enforcing_tenants, received.from) != 0) {
        unfit_.erase(received.from);
    } else {
        unfit_.try_emplace(received.from, false);
    }
}

bool TenantGuard::admits(const ElectionMessage& message, Outputs& out) {
    if (!message.notification.zabd) unfit_.try_emplace(message.from, false);
    if (!refuses(message.from)) return true;
    if (!std::exchange(unfit_.at(message.from), true))
        out.emplace_back(Note{server_name(message.from) + " " + std::string(kRefusedForTenants), true});
    return false;
}

std::string TenantGuard::why_blocked() const {
    std::string text;
    for (const auto voter : replica_.members().joint().voters())
        if (refuses(voter)) text += " " + server_name(voter) + " " + std::string(kRefusedForTenants) + ".";
    if (text.empty()) return text;
    return text + " If they were removed while this server was away, it joins once a member of 0.7 or later leads.";
}

}  // namespace zabd::zab
