#include "net/http/capacity.hpp"

#include <algorithm>

namespace zabd::http {

Permit Capacity::try_acquire(Use use) {
    auto permit = acquire_free(use);
    while (!permit && use != Use::kBrief && use != Use::kSession && reclaim_ && reclaim_()) permit = acquire_free(use);
    return permit;
}

Permit Capacity::try_acquire_session(std::size_t spare) {
    if (!lender_ || !lender_({.connections = loan_.connections, .sessions = loan_.sessions + 1 + spare}, true))
        return nullptr;
    lender_(loan_, false);
    return acquire_free(Use::kSession);
}

Permit Capacity::acquire_free(Use use) {
    auto& count = in_use_[std::to_underlying(use)];
    ++count;
    if (in_use(Use::kBrief) > share_.brief || !fit_loan(true)) {
        --count;
        return nullptr;
    }
    return {this, [self = shared_from_this(), &count](const void*) {
                --count;
                self->fit_loan(false);
            }};
}

bool Capacity::fit_loan(bool grows) {
    const auto own = share_.connections;
    const auto waiting = std::max(in_use(Use::kWaitingRead), own / 4) + std::max(in_use(Use::kWaitingLock), own / 2);
    const auto connections = std::max({own, in_use(Use::kConnection), waiting + std::max(own / 4, waiting / 8)});
    const Loan wanted{.connections = connections - own, .sessions = in_use(Use::kSession)};
    if (wanted != loan_ && !(lender_ && lender_(wanted, grows))) return false;
    loan_ = wanted;
    return true;
}

}  // namespace zabd::http
