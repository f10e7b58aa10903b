// What the parts of a member refer to, around a pipeline that leads alone. The test plays zab's outputs, the clients
// and the other end of two links.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/member_role.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/revalidations.hpp"
#include "core/ensemble/syncs.hpp"
#include "wire/packet_splitter.hpp"

#include <utility>
#include <vector>

namespace zabd::core::test {

struct MemberParts {
    static constexpr LinkId kLink{2};
    static constexpr LinkId kOtherLink{3};

    explicit MemberParts(Options given = {}) : options(std::move(given)) {
        pipeline.step_zab(zab::Start{}, out);
        for (const auto link : {kLink, kOtherLink}) peers.on(PeerOpened{link}, out);
        role.start();
        out.clear();
    }
    /// As a learner, the leader is on kLink.
    AttachmentsSeen serve_as(zab::Role as) {
        role.change({.role = as, .serving = true, .link = as == zab::Role::kLeading ? LinkId::kNone : kLink}, out);
        return role.begin_serving();
    }
    void commit() { pipeline.on(LogDurable{pipeline.zab().zxid_proposed()}, out); }
    /// Since the last call, on any link.
    std::vector<wire::QuorumPacket> sent() {
        wire::PacketSplitter splitter(1 << 20);
        splitter.feed(out.bytes);
        out.clear();
        std::vector<wire::QuorumPacket> packets;
        while (auto packet = splitter.next()) packets.push_back(std::move(*packet));
        return packets;
    }
    [[nodiscard]] wire::ErrorCode last_result() const { return pipeline.machine().changes().results.at(0).error; }

    Options options;
    Now now;
    Status status;
    Work work;
    Outputs out;
    QueueMeter meter;
    LogTimes log_times;
    MemoryLeft memory_left;
    StateMemoryBudget memory_budget{options.zab.self, options.state_bytes_max};
    session::Tracker sessions{options.zab.self, options.zab.tick};
    Pipeline pipeline{{options, memory_budget, sessions, work, meter, log_times},
                      {},
                      [](std::string_view, Outputs&) {},
                      [](const Applied&, Outputs&) {},
                      [](zab::Output&&, Outputs&) {}};
    EnsembleContext core{options, now, memory_left, memory_budget, log_times, pipeline, sessions, meter, status, work};
    std::vector<SessionId> moved;
    std::vector<Xid> refused;
    ClientCallbacks clients{
        .session_of = [](ConnectionId) { return SessionId{7}; },
        .session_moved = [this](SessionId session, Outputs&) { moved.push_back(session); },
        .write_refused = [this](SessionId, Xid xid, wire::ErrorCode, Outputs&) { refused.push_back(xid); }};
    MemberRole role{core};
    Peers peers{{}, [](const zab::Input&, Outputs&) {}};
    Revalidations revalidations;
    Syncs syncs;
};

/// For a pipeline that looks for a leader instead.
inline Options options_of_three_voters() {
    Options options;
    options.zab.membership = zab::Membership{{ServerId{1}, ServerId{2}, ServerId{3}}};
    return options;
}

}  // namespace zabd::core::test
