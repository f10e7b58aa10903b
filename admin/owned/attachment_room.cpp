#include "admin/owned/attachment_room.hpp"

namespace zabd::admin {

TicketPtr AttachmentRoom::enter(const std::string& address) {
    const auto found = addresses_.try_emplace(address).first;
    auto& waiting = found->second.waiting;
    const auto place = waiting.emplace(waiting.end());
    if (waiting.size() == 1) update_rank(found->second);
    grant_waiting();
    return {&*place, [self = shared_from_this(), found, place](Ticket*) {
                auto& owner = found->second;
                if (place->granted) --(place->permit ? self->borrowed_ : self->own_);
                (place->granted ? owner.granted : owner.waiting).erase(place);
                self->update_rank(owner);
                if (owner.granted.empty() && owner.waiting.empty()) self->addresses_.erase(found);
                self->grant_waiting();
            }};
}

void AttachmentRoom::update_rank(Address& address) {
    ranking_.erase(address.rank);
    address.rank = {address.granted.size(), ++ranked_};
    if (!address.waiting.empty()) ranking_.emplace(address.rank, &address);
}

/// If the first address gets no place, then no other would.
void AttachmentRoom::grant_waiting() {
    while (!ranking_.empty()) {
        auto& address = *ranking_.begin()->second;
        auto& place = address.waiting.front();
        const auto has = address.granted.size();
        if (own_ + has >= kOwn) {
            const auto weight = borrowed_ + has;
            if (weight >= kBorrowedMax) return;
            place.permit = capacity_->try_acquire_session(kSpareFactor * weight);
            if (!place.permit) return;
        }
        ++(place.permit ? borrowed_ : own_);
        address.granted.splice(address.granted.end(), address.waiting, address.waiting.begin());
        update_rank(address);
        place.grant();
    }
}

}  // namespace zabd::admin
