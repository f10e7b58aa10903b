#include "core/ensemble/read_barriers.hpp"

#include "base/assert.hpp"

namespace zabd::core {

void ReadBarriers::submit(Outputs& out) {
    if (waiting_.empty() || submitted_ == waiting_.size() || !role_.available()) return;
    ZABD_ASSERT(submitted_ < waiting_.size());
    // A standalone server has applied all that it has acknowledged. Group 0 has always passed.
    const auto group = core_.pipeline.standalone() ? 0 : router_.syncs().join(ConnectionId::kNone);
    while (submitted_ < waiting_.size()) waiting_[submitted_++].group = group;
    router_.sync_joined(out);
}

bool ReadBarriers::has_expired(const Barrier& barrier) const {
    const auto now = core_.now.monotonic;
    if (now - barrier.since >= kWaitMax) return true;
    if (!role_.serving()) return now - role_.unserved_since() >= kOutageMax;
    return core_.zab().partitioned() && now - core_.zab().confirmed_at() >= kOutageMax;
}

}  // namespace zabd::core
