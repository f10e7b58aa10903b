#include "zab/leader/early_learners.hpp"

#include "base/assert.hpp"
#include "zab/membership.hpp"

namespace zabd::zab {

void EarlyLearners::add(Instant now, const LinkOpened& opened) {
    ZABD_ASSERT(!opened.dialled);
    waiting_.emplace(opened.link, Waiting{opened, now, std::nullopt});
}

void EarlyLearners::on(const Packet& packet, std::vector<Output>& out) {
    const auto found = waiting_.find(packet.link);
    if (found == waiting_.end()) return;
    if (!found->second.first_packet) {
        found->second.first_packet = packet;
        return;
    }
    waiting_.erase(found);
    out.emplace_back(CloseLink{packet.link, "a learner sent a second packet before LEADERINFO"});
}

void EarlyLearners::tick(Instant now, std::vector<Output>& out) {
    std::erase_if(waiting_, [&](const auto& entry) {
        const bool late = now - entry.second.since > timeout_;
        if (late)
            out.emplace_back(
                CloseLink{entry.first, entry.second.first_packet ? "no leader was elected within initLimit" : ""});
        return late;
    });
}

void EarlyLearners::refuse(std::vector<Output>& out) {
    for (const auto& [link, waiting] : take())
        out.emplace_back(CloseLink{link, waiting.first_packet ? "this server does not lead" : ""});
}

void EarlyLearners::refuse(LinkId link, ServerId leader, std::vector<Output>& out) {
    if (waiting_.erase(link) != 0)
        out.emplace_back(CloseLink{link, "this server follows " + server_name(leader) + " and does not lead"});
}

}  // namespace zabd::zab
