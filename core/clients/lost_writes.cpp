#include "core/clients/lost_writes.hpp"

#include <utility>

namespace zabd::core {

Client* LostWrites::find_suspect(Clients& clients) {
    if (!std::exchange(suspects_, false)) return nullptr;
    Client* owner = nullptr;
    PendingRequest* first = nullptr;
    for (auto& [id, client] : clients) {
        if (client.phase == Client::Phase::kClosing) continue;
        for (auto& waiting : client.pending.queue_) {
            if (!waiting.lost || waiting.what != PendingRequest::For::kWrite || waiting.group <= examined_) continue;
            if (first && first->group < waiting.group) continue;
            owner = &client;
            first = &waiting;
        }
    }
    examined_ = sent_;
    return first && ++first->suspected >= sends_max_ ? owner : nullptr;
}

}  // namespace zabd::core
