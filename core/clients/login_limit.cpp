#include "core/clients/login_limit.hpp"

#include "base/assert.hpp"

namespace zabd::core {

void LoginLimit::failed(const std::string& address, Instant now) {
    if (failures_max_ == 0) return;
    while (!addresses_.empty() &&
           (addresses_.size() >= kAddressesMax || failures_.at(addresses_.front()).until <= now)) {
        failures_.erase(addresses_.front());
        addresses_.pop_front();
    }
    const auto [entry, fresh] = failures_.try_emplace(address, Failures{.until = now + kWindow});
    if (fresh) addresses_.push_back(address);
    ZABD_ASSERT(addresses_.size() == failures_.size());
    ++entry->second.count;
    ZABD_ASSERT(addresses_.size() <= kAddressesMax);
}

bool LoginLimit::reached(const std::string& address, Instant now) const {
    const auto entry = failures_.find(address);
    return entry != failures_.end() && now < entry->second.until && entry->second.count >= failures_max_;
}

}  // namespace zabd::core
