// Writes whose leader was lost are sent again. This bounds how often, in case a write is the very cause of the loss.
//
// Suspect   a leader handles a link's requests in order. So of those that it has not carried out, only the first can have
//           broken the link. The others are not counted against.
// Bound     a write that was the suspect Options::sends_max times is not sent again. Its connection has to be closed, as
//           after any loss that leaves its client in doubt.
#pragma once

#include "core/clients/client_state.hpp"

#include <cstddef>
#include <cstdint>

namespace zabd::core {

class LostWrites {
public:
    explicit LostWrites(std::size_t sends_max) : sends_max_(sends_max) {}

    /// The write is submitted, for the first time or again.
    void sent(PendingRequest& write) { write.group = ++sent_; }
    /// `planned`: no write has caused it.
    void leader_lost(bool planned) { suspects_ = !planned; }
    /// Call when all is applied that the lost leader has committed. Returns the client to disconnect, or nullptr.
    /// O(requests that wait) for the first call after a loss, else O(1).
    [[nodiscard]] Client* find_suspect(Clients& clients);

private:
    std::size_t sends_max_;
    std::uint64_t sent_ = 0;
    std::uint64_t examined_ = 0;  // writes up to this number have not been sent since the last judgement
    bool suspects_ = false;
};

}  // namespace zabd::core
