#include "tests/sim/contender.hpp"

#include "wire/place_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace zabd::sim {
namespace {

ClientRequest about_queue(wire::OpCode op, std::string body) {
    return {.op = op, .path = std::string(Contender::kPath), .body = std::move(body)};
}

std::string open_creation(std::string_view path, wire::CreateMode mode) {
    return wire::encoded(
        wire::CreateRequest{path, "", wire::AclList{{wire::kAllPermissions, {"world", "anyone"}}}, mode});
}

std::string creation_in_queue(std::string_view name, wire::CreateMode mode) {
    return wire::encoded(wire::MultiHeader{.op = wire::OpCode::kCreate}) +
           open_creation(fmt::format("{}/{}", Contender::kPath, name), mode);
}

}  // namespace

std::optional<ClientRequest> Contender::next(Random& random) {
    using wire::OpCode;
    if (state_ == State::kAsking || (state_ == State::kWaits && !random.per_mille(30))) return std::nullopt;
    switch (std::exchange(state_, State::kAsking)) {
        case State::kUnsure: return about_queue(OpCode::kSync, wire::encoded(wire::PathRequest{kPath}));
        case State::kSynced: return about_queue(OpCode::kGetEphemerals, wire::encoded(wire::PathRequest{"/"}));
        case State::kNoQueue: return about_queue(OpCode::kCreate, open_creation(kPath, wire::CreateMode::kPersistent));
        case State::kOut: return enter(random);
        case State::kNeedsTwin: return change_nodes({nodes_.at(1)}, better_twin_);
        case State::kIn: {
            const auto name = std::string_view(nodes_.at(0)).substr(kPath.size() + 1);
            return about_queue(OpCode::kGetChildren2,
                               wire::encoded(wire::ReadRequest{kPath, false}) +
                                   wire::encoded(wire::PlaceRequest{name, true}).append(wire::kPlaceMark));
        }
        default: return change_nodes(nodes_, {});
    }
}

ClientRequest Contender::enter(Random& random) {
    using enum wire::CreateMode;
    const auto prefix = fmt::format("_c_{:08x}-0000-4000-8000-000000000000-", random.below(1ULL << 32));
    const bool reads = random.per_mille(400);
    const auto ours = prefix + (reads ? "__READ__" : "lock-");
    const std::string kazoos = reads ? "__rlock__" : "__lock__";
    std::string body;
    if (const auto kind = random.below(100); kind < 25) {
        body = creation_in_queue(prefix + wire::lease_base(kLeases), kEphemeralSequential);
    } else if (kind < 40) {
        body = creation_in_queue(fmt::format("{:032x}{}", random.next(), kazoos), kEphemeralSequential);
    } else {
        body = creation_in_queue(ours, kEphemeralSequential);
        if (kind >= 45)
            body += creation_in_queue(fmt::format("twin{}{}{}", prefix, kazoos, wire::kFirstPlace), kEphemeral);
    }
    return about_queue(wire::OpCode::kMulti, body + wire::encoded(wire::kMultiEnd));
}

ClientRequest Contender::change_nodes(const std::vector<std::string>& removed, const std::string& created) {
    std::string body;
    for (const auto& path : removed)
        body += wire::encoded(wire::MultiHeader{.op = wire::OpCode::kDelete}) +
                wire::encoded(wire::VersionedRequest{path, -1});
    if (!created.empty()) body += creation_in_queue(created, wire::CreateMode::kEphemeral);
    return about_queue(wire::OpCode::kMulti, body + wire::encoded(wire::kMultiEnd));
}

void Contender::on_reply(wire::OpCode op, wire::ErrorCode error, std::string_view body) {
    using wire::OpCode;
    state_ = error == wire::ErrorCode::kOk || op == OpCode::kCreate ? State::kSynced : State::kUnsure;
    if (error != wire::ErrorCode::kOk) return;
    if (op == OpCode::kGetChildren2) return on_place(body);
    if (op == OpCode::kMulti && wire::decoded<wire::MultiHeader>(body)->op == OpCode::kError) state_ = State::kNoQueue;
    if (op != OpCode::kGetEphemerals) return;
    const auto ephemerals = wire::decoded<wire::NamesReply>(body)->names;
    nodes_.clear();
    for (const std::string_view path : ephemerals)
        if (path.starts_with(kPath)) nodes_.emplace_back(path);
    state_ = nodes_.empty() ? State::kOut : State::kIn;
}

void Contender::on_place(std::string_view body) {
    state_ = State::kIn;
    if (wire::Decoder(body).get_int() != wire::kPlaceTag) return;  // a listing, during a hot restart
    const auto reply = *wire::decoded<wire::PlaceReply>(body);
    better_twin_ = reply.place.better_twin.value_or("");
    state_ = reply.place.better_twin ? State::kNeedsTwin : reply.waits ? State::kWaits : State::kLeaves;
}

void Contender::on_event(wire::EventType type) {
    if (state_ == State::kWaits) state_ = type == wire::kLockGranted ? State::kLeaves : State::kIn;
}

}  // namespace zabd::sim
