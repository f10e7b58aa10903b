// Executes the outputs of zab that concern other servers or the operator. The Pipeline executes those for the disk, and
// CoreImpl executes RoleChanged.
#pragma once

#include "core/context.hpp"
#include "core/ensemble/election_messages.hpp"
#include "core/ensemble/peers.hpp"
#include "core/ensemble/request_router.hpp"
#include "core/groups.hpp"

#include <utility>

namespace zabd::core {

class ZabOutputs {
public:
    /// The references outlive this.
    ZabOutputs(const EnsembleContext& core, const ElectionMessages& election, Peers& peers, RequestRouter& router)
        : core_(core), election_(election), peers_(peers), router_(router) {}

    using ForShells =
        TypeGroup<DialLeader, KeepStandby, AwaitDrained, OpenSnapshot, StreamSnapshot, MembersChanged, DistrustData>;
    using ForElectionLinks = TypeGroup<zab::SendNotification, zab::SendReport, zab::SendHeartbeat>;
    void execute(OneOf<ForShells> auto& output, Outputs& out) { out.items.emplace_back(std::move(output)); }
    void execute(OneOf<ForElectionLinks> auto& output, Outputs& out) { election_.send(output, out); }

    // --- quorum links ---
    void execute(zab::SendPacket& send, Outputs& out);
    void execute(zab::AnswerPing& ping, Outputs& out);
    void execute(zab::PacketForCore& from, Outputs& out);
    void execute(zab::Confirmed& confirmed, Outputs&) { router_.leader().on(confirmed); }
    void execute(zab::Revoked& revoked, Outputs& out) { router_.on(revoked, out); }
    void execute(zab::LearnerChanged& changed, Outputs& out);
    void execute(zab::CloseLink& close, Outputs& out) { peers_.close(close.link, std::move(close.reason), out); }

    // --- a leader's snapshot ---
    void execute(zab::ReceiveSnapshot& receive, Outputs& out);
    void execute(zab::InstallSnapshot&, Outputs& out) { core_.pipeline.begin_replacement(peers_.take_snapshot(), out); }
    void execute(zab::DropSnapshot&, Outputs& out);

    // --- messages for the operator ---
    void execute(zab::Unserved& unserved, Outputs& out) { core_.log(Event::Kind::kUnserved, unserved.why, out); }
    void execute(zab::Alarm& alarm, Outputs& out) { core_.log(Event::Kind::kAlarm, alarm.text, out); }
    void execute(zab::Note& note, Outputs& out) {
        core_.log(note.warning ? Event::Kind::kWarning : Event::Kind::kPeer, note.text, out);
    }

private:
    EnsembleContext core_;
    const ElectionMessages& election_;
    Peers& peers_;
    RequestRouter& router_;
};

}  // namespace zabd::core
