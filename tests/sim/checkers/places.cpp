#include "tests/sim/checkers/places.hpp"

#include "tests/sim/contender.hpp"
#include "wire/place_request.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace zabd::sim {
namespace {

using PlaceState = wire::Place::State;

/// From the order of creation, and without the parser under test.
struct ModelPlace {
    bool exists = false;
    bool blocked = false;
    bool mixed = false;

    ModelPlace(const Model& model, std::string_view own) {
        const auto* queue = model.find(Contender::kPath);
        if (!queue) return;
        const auto is_lease = [](std::string_view name) { return name.contains("lease-"); };
        const auto reads = [](std::string_view name) {
            return name.contains("__READ__") || name.contains("__rlock__");
        };
        std::size_t rivals = 0, of_kazoo = 0, of_curator = 0, twins = 0;
        for (const std::string_view name : queue->children) {
            exists = exists || name == own;
            const bool twin = name.starts_with("twin");
            if (!exists && !twin && is_lease(name) == is_lease(own) && !(reads(name) && reads(own))) ++rivals;
            if (!is_lease(name)) ++(twin ? twins : name.starts_with("_c_") ? of_curator : of_kazoo);
        }
        blocked = rivals >= (is_lease(own) ? Contender::kLeases : 1);
        mixed = !is_lease(own) && of_kazoo != 0 && of_curator > twins;
    }

    [[nodiscard]] PlaceState state() const {
        if (!exists) return PlaceState::kGone;
        return mixed ? PlaceState::kMixed : blocked ? PlaceState::kBlocked : PlaceState::kGranted;
    }
};

[[noreturn]] void misplaced(ConnectionId connection, std::string_view name, std::string_view what) {
    violated("I-PLACE", fmt::format("connection {}, contender {}: {}", number(connection), name, what));
}

}  // namespace

bool PlacesChecker::is_place(const Reply& reply) {
    return reply.asked.op == wire::OpCode::kGetChildren2 && wire::Decoder(reply.body).get_int() == wire::kPlaceTag;
}

void PlacesChecker::on_committed(const Committed& committed, const Model& model) {
    for (auto& [id, connection] : connections_)
        for (auto& [name, due] : connection.waits)
            if (const ModelPlace place(model, name); !due && (!place.exists || !place.blocked))
                due = Due{committed.record.header.zxid, place.state() == PlaceState::kGranted};
}

void PlacesChecker::on_event(ConnectionId connection, Zxid zxid, const wire::WatcherEvent& event, const Asked*,
                             const Model&) {
    if (!wire::is_lock_event(event.type)) return;
    const auto name = event.path.substr(Contender::kPath.size() + 1);
    const auto wait = connections_[connection].waits.extract(std::string(name));
    if (!wait) misplaced(connection, name, "has an event, but does not wait");
    const auto& due = wait.mapped();
    if (event.type == wire::kLockGranted && !(due && due->granted && due->zxid == zxid))
        misplaced(connection, name, fmt::format("is granted at {:#x}, but not in the model", zxid.value));
}

void PlacesChecker::on_reply(const Reply& reply, const Model& model) {
    auto& waits = connections_[reply.connection].waits;
    for (const auto& [name, due] : waits)
        if (due && due->zxid <= reply.header.zxid && reply.asked.op != wire::OpCode::kPing)
            misplaced(reply.connection, name, "gets a reply before its event");
    if (!is_place(reply)) return;
    wire::Decoder in(reply.asked.body);
    wire::ReadRequest listing;
    wire::PlaceRequest request;
    wire::decode(in, listing);
    wire::decode(in, request);
    const auto answer = wire::decoded<wire::PlaceReply>(reply.body).value();
    if (answer.place.state != ModelPlace(model, request.name).state())
        misplaced(reply.connection, request.name, "has another place in the model");
    if (answer.waits != (answer.place.state == PlaceState::kBlocked && !answer.place.better_twin))
        misplaced(reply.connection, request.name, "waits without reason, or is blocked and does not wait");
    if (answer.waits) waits.try_emplace(std::string(request.name));
}

void PlacesChecker::on_batch_end(const BatchEnd& end, const Model&) {
    if (end.core.has_work()) return;
    for (const auto& [id, connection] : connections_)
        for (const auto& [name, due] : connection.waits)
            if (due && !connection.awaits_sent) misplaced(id, name, "is forgotten");
}

void PlacesChecker::on_recovery(const Recovery&, const Model&) {
    for (const auto& [id, connection] : connections_)
        for (const auto& [name, due] : connection.waits) misplaced(id, name, "waits across a hot restart");
}

void PlacesChecker::on_replaced(ServerId, Zxid zxid) {
    for (auto& [id, connection] : connections_)
        for (auto& [name, due] : connection.waits) due = due.value_or(Due{zxid});
}

}  // namespace zabd::sim
