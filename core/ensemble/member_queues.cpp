#include "core/ensemble/member_queues.hpp"

#include "base/assert.hpp"
#include "wire/quorum.hpp"

#include <limits>
#include <utility>

namespace zabd::core {
namespace {

std::optional<wire::OpCode> write_in(const wire::QuorumPacket& packet) {
    if (packet.type != wire::PacketType::kRequest) return std::nullopt;
    const auto request = wire::decode_request(packet.data.view());
    return request && request->op != wire::OpCode::kSync ? std::optional(request->op) : std::nullopt;
}

}  // namespace

void MemberQueues::remove(LinkId link) {
    const auto member = members_.extract(link);
    if (!member) return;
    ZABD_ASSERT(waiting_ >= member.mapped().waiting.size());
    waiting_ -= member.mapped().waiting.size();
}

void MemberQueues::clear() {
    members_.clear();
    proposals_.clear();
    latency_.drop_sample();
    waiting_ = 0;
    add(LinkId::kNone);
}

void MemberQueues::push(zab::PacketForCore request) {
    auto& waiting = members_.at(request.link).waiting;
    const auto write = write_in(request.packet);
    waiting.push_back({++arrivals_, write, std::move(request)});
    ++waiting_;
}

std::optional<LinkId> MemberQueues::next_link() const {
    std::optional<LinkId> next;
    auto oldest = std::numeric_limits<std::uint64_t>::max();
    for (const auto& [link, member] : members_) {
        if (member.waiting.empty()) continue;
        const auto& first = member.waiting.front();
        if (first.arrival > oldest || (first.write && !member.window.admits(*first.write))) continue;
        oldest = first.arrival;
        next = link;
    }
    return next;
}

zab::PacketForCore MemberQueues::take_next() {
    ZABD_ASSERT(waiting_ != 0);
    auto& waiting = members_.at(next_link().value()).waiting;
    auto request = std::move(waiting.front().request);
    waiting.pop_front();
    --waiting_;
    return request;
}

void MemberQueues::proposed(LinkId link, Zxid zxid, std::size_t bytes) {
    const auto member = members_.find(link);
    if (member == members_.end()) return;
    member->second.window.add(bytes);
    proposals_.push_back({zxid, link});
    latency_.submitted(proposals_.size());
}

void MemberQueues::applied(Zxid zxid) {
    while (!proposals_.empty() && proposals_.front().zxid <= zxid) {
        latency_.complete_oldest();
        if (const auto member = members_.find(proposals_.pop_front().link); member != members_.end())
            member->second.window.complete_oldest();
    }
}

void MemberQueues::time_passed(Instant now, int pressure_percent) {
    latency_.set_time(now);
    for (auto& [link, member] : members_) member.window.time_passed(now, pressure_percent, latency_.estimate());
}

}  // namespace zabd::core
