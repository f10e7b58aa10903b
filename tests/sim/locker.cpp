#include "tests/sim/locker.hpp"

#include <utility>

namespace zabd::sim {

using wire::OpCode;

bool Locker::shows_own(SessionId session, OpCode op, wire::ErrorCode error, std::string_view body) {
    if (error != wire::ErrorCode::kOk || op == OpCode::kDelete) return false;
    if (op != OpCode::kExists) return true;
    return wire::decoded<wire::StatReply>(body)->stat.ephemeral_owner == static_cast<std::int64_t>(session);
}

std::optional<ClientRequest> Locker::next(Random& random) {
    const auto ask = [](OpCode op, const auto& record) {
        return ClientRequest{.op = op, .path = std::string(kPath), .body = wire::encoded(record)};
    };
    switch (std::exchange(state_, State::kAsking)) {
        case State::kAsking: break;
        case State::kUnsure: return ask(OpCode::kExists, wire::ReadRequest{kPath, false});
        case State::kWithout: {
            const wire::AclList open{{wire::kAllPermissions, {"world", "anyone"}}};
            return ask(OpCode::kCreate, wire::CreateRequest{kPath, "", open, wire::CreateMode::kEphemeral});
        }
        case State::kHolds:
            if (random.per_mille(200)) return ask(OpCode::kDelete, wire::VersionedRequest{kPath, -1});
            return ask(OpCode::kSetData, wire::SetDataRequest{.path = kPath, .data = "held"});
    }
    return std::nullopt;
}

void Locker::on_reply(SessionId session, OpCode op, wire::ErrorCode error, std::string_view body) {
    if (error == wire::ErrorCode::kSystemError) {
        state_ = State::kUnsure;
    } else {
        state_ = shows_own(session, op, error, body) ? State::kHolds : State::kWithout;
    }
}

}  // namespace zabd::sim
