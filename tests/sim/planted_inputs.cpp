#include "tests/sim/planted_inputs.hpp"

#include "wire/election_packets.hpp"
#include "wire/member_report.hpp"
#include "wire/requests.hpp"

#include <cstddef>
#include <map>
#include <utility>

namespace zabd::sim {

using wire::OpCode;

namespace {

std::string watches_set_anew(std::string frame) {
    constexpr std::size_t kHeaderBytes = 8;
    constexpr std::size_t kZxidBytes = 8;
    const auto header = wire::decoded<wire::RequestHeader>(frame);
    const bool sets = header && (header->op == OpCode::kSetWatches || header->op == OpCode::kSetWatches2);
    if (!sets || frame.size() < kHeaderBytes + kZxidBytes) return frame;
    frame.replace(kHeaderBytes, kZxidBytes, kZxidBytes, '\xff');
    frame[kHeaderBytes] = '\x7f';
    return frame;
}

std::string for_any_version(std::string frame) {
    constexpr std::size_t kVersionBytes = 8;
    const auto header = wire::decoded<wire::RequestHeader>(frame);
    if (header && header->xid > 0 && header->op == OpCode::kReconfig)
        frame.replace(frame.size() - kVersionBytes, kVersionBytes, kVersionBytes, '\xff');
    return frame;
}

}  // namespace

std::string frame_with_planted_bug(std::string_view frame, Planted planted) {
    if (planted.is(Bug::kWatchesSetAnew)) return watches_set_anew(std::string(frame));
    if (planted.is(Bug::kVersionIgnored)) return for_any_version(std::string(frame));
    return std::string(frame);
}

std::string vote_with_planted_bug(std::string payload, ServerId self, Planted planted) {
    if (!planted.is(Bug::kVoteInflated) && !planted.is(Bug::kTimelinesForgotten)) return payload;
    auto notification = wire::decode_notification(payload);
    if (planted.is(Bug::kTimelinesForgotten)) {
        if (!notification || !notification->zabd) return payload;
        notification->zabd->branch = {};
        std::string_view frame = payload;
        const auto report = wire::cut_report(frame);
        return wire::encoded_notification(*notification) + (report ? wire::report_trailer(*report) : "");
    }
    const bool own = notification && notification->leader == static_cast<std::int64_t>(self);
    if (!own || notification->zxid <= 0) return payload;
    notification->zxid += 10;
    return wire::encoded_notification(*notification);
}

core::Options options_with_planted_bug(core::Options options, Planted planted) {
    const auto& membership = options.zab.membership;
    const bool votes = membership.votes(options.zab.self);
    if (planted.is(Bug::kElectedWaits)) options.zab.silence = Millis(0);
    if (planted.is(Bug::kObserverPatient) && !votes) options.zab.sync_limit = 1'000'000;
    if (planted.is(Bug::kStepsUnbounded)) options.work_per_step *= 1000;
    if (planted.is(Bug::kSentWithoutEnd)) options.sends_max = 1'000'000;
    if (planted.is(Bug::kQuorumOfOne) && votes) {
        std::map<ServerId, std::int64_t> groups;
        for (const auto voter : membership.voters()) groups[voter] = 1;
        const auto weight = static_cast<std::int64_t>(groups.size());
        options.zab.membership = zab::Membership(groups, {{options.zab.self, weight}}, membership.observers());
    }
    return options;
}

}  // namespace zabd::sim
