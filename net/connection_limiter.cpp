#include "net/connection_limiter.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::net {

bool ConnectionLimiter::try_admit(const std::string& address) {
    if (full()) return false;
    const auto found = by_address_.find(address);
    const auto count = found == by_address_.end() ? 0 : found->second;
    if (limits_.per_address_max != 0 && count >= limits_.per_address_max) return false;
    force_admit(address);
    return true;
}

void ConnectionLimiter::force_admit(const std::string& address) {
    ++by_address_[address];
    ++total_;
    offer_spare();
}

void ConnectionLimiter::release(const std::string& address) {
    const auto found = by_address_.find(address);
    ZABD_ASSERT(found != by_address_.end());
    if (--found->second == 0) by_address_.erase(found);
    --total_;
    offer_spare();
}

void ConnectionLimiter::freeze_clients(std::optional<std::size_t> allowed) {
    if (!allowed) return clients_max_.reset();
    if (!clients_max_) clients_max_ = std::max(clients_, *allowed);
}

}  // namespace zabd::net
