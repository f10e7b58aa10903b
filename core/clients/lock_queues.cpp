#include "core/clients/lock_queues.hpp"

#include "base/assert.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <utility>

namespace zabd::core {
namespace {

/// Building a shorter queue again costs less than keeping it.
constexpr std::size_t kChildrenWorthKeeping = 16;

}  // namespace

std::optional<wire::ErrorCode> LockQueues::answer(const ReadContext& context, std::string_view body,
                                                  wire::Encoder& out) {
    ZABD_ASSERT(events_.empty());
    wire::Decoder in(body);
    wire::ReadRequest listing;
    wire::PlaceRequest request;
    wire::decode(in, listing);
    wire::decode(in, request);
    if (in.failed()) return wire::ErrorCode::kMarshallingError;
    const auto parent = context.readable(listing.path);
    if (!parent.node) return parent.error;
    if (hot_restarting_) return std::nullopt;

    const auto path = listing.path.empty() ? znode::kRootPath : listing.path;
    const auto kept = queues_.find(path);
    auto built = kept == queues_.end() ? build(*parent.node) : std::nullopt;
    if (kept == queues_.end() && !built) return std::nullopt;
    wire::PlaceReply reply{.place = (built ? *built : kept->second).place_of(request.name)};
    reply.waits = request.waits && reply.place.state == wire::Place::State::kBlocked && !reply.place.better_twin;
    const auto& blocker = reply.place.blocker;
    if (reply.waits && !blocker.empty() && !context.readable(znode::child_path(path, blocker)).node)
        return wire::ErrorCode::kNoAuth;
    if (reply.waits && !context.add_watch(znode::child_path(path, request.name), znode::WatchKind::kLock))
        return wire::ErrorCode::kSystemError;
    if (built && !built->empty() && (reply.waits || parent.node->child_count() >= kChildrenWorthKeeping)) {
        bytes_ += built->bytes();
        queues_.emplace(path, *std::move(built));
    }
    wire::encode(out, reply);
    return wire::ErrorCode::kOk;
}

/// It leaves half of the memory for growth, or a queue would be built and dropped in turns.
std::optional<wire::ContenderQueue> LockQueues::build(const znode::Node& parent) const {
    const auto& tree = core_.machine().state().tree;
    const auto bytes = wire::ContenderQueue::bytes_of(parent.child_count(), tree.store().child_name_bytes(parent));
    if (parent.child_count() > kChildrenMax || bytes_ + bytes > watches_.bytes_max() / 2) return std::nullopt;
    core_.work.add(parent.child_count() * Work::kItem);
    wire::ContenderQueue queue;
    tree.for_each_child(parent, [&](const znode::Node& child) { queue.add(child.name()); });
    return queue.numbers_tell_order() ? std::optional(std::move(queue)) : std::nullopt;
}

// --- changes ---------------------------------------------------------------------------------------------------------

void LockQueues::follow(const Applied& applied) {
    if (!applied.exact) return drop_all();
    const auto& changes = core_.machine().changes();
    for (const auto& trigger : changes.triggers) follow(trigger);
    if (applied.header.type != wire::OpCode::kSetAcl) return;
    const auto queue = queues_.find(core_.machine().state().tree.path_of(*changes.nodes.at(0).node));
    if (queue != queues_.end()) wake_all(*queue);
}

void LockQueues::follow(const znode::Trigger& trigger) {
    const bool created = trigger.type == wire::EventType::kNodeCreated;
    if (!created && trigger.type != wire::EventType::kNodeDeleted) return;
    const auto found = queues_.find(znode::parent_path(trigger.path));
    if (found == queues_.end()) return;
    auto& [path, queue] = *found;
    const auto name = znode::base_name(trigger.path);
    const auto notify = [&](wire::EventType type, const std::vector<std::string_view>& names) {
        for (const auto each : names) events_.push_back({type, znode::child_path(found->first, each)});
    };
    core_.work.add(Work::kItem);
    bytes_ -= queue.bytes();
    if (created) {
        queue.add(name);
        if (wire::is_twin(name)) notify(wire::kPlaceChanged, queue.misnumbered_after(name));
    } else {
        notify(wire::kPlaceChanged, wire::is_twin(name) ? queue.owners_of(name) : std::vector{name});
        notify(wire::kLockGranted, queue.remove(name));
    }
    bytes_ += queue.bytes();
    if (queue.empty() || !queue.numbers_tell_order() || (created && bytes_ > watches_.bytes_max())) drop(found);
}

void LockQueues::drop_all() {
    while (!queues_.empty()) drop(queues_.begin());
}

void LockQueues::set_hot_restarting(bool now) {
    hot_restarting_ = now;
    if (now) drop_all();
}

void LockQueues::drop(Queues::iterator queue) {
    wake_all(*queue);
    bytes_ -= queue->second.bytes();
    queues_.erase(queue);
    ZABD_ASSERT(!queues_.empty() || bytes_ == 0);
}

void LockQueues::wake_all(const Queues::value_type& queue) {
    for (const auto& contender : queue.second.contenders())
        events_.push_back({wire::kPlaceChanged, znode::child_path(queue.first, contender.name)});
}

// --- events ----------------------------------------------------------------------------------------------------------

std::vector<LockEvent> LockQueues::take_events() {
    ZABD_ASSERT(core_.machine().is_consistent());
    auto events = std::exchange(events_, {});
    core_.work.add(events.size() * Work::kItem);
    // A contender that is unblocked may lose its twin later in the same transaction.
    const auto unblocked =
        std::ranges::stable_partition(events, [](const auto& event) { return event.type == wire::kPlaceChanged; });
    std::vector<LockEvent> judged(std::move_iterator(events.begin()), std::move_iterator(unblocked.begin()));
    for (auto& event : unblocked)
        if (const auto type = judge(event)) judged.push_back({*type, std::move(event.path)});
    return judged;
}

std::optional<wire::EventType> LockQueues::judge(const LockEvent& event) const {
    const auto queue = queues_.find(znode::parent_path(event.path));
    if (queue == queues_.end()) return wire::kPlaceChanged;
    const auto place = queue->second.place_of(znode::base_name(event.path));
    if (place.state == wire::Place::State::kBlocked) return std::nullopt;
    return place.state == wire::Place::State::kGranted && !place.better_twin ? wire::kLockGranted : wire::kPlaceChanged;
}

void LockQueues::check_invariants(const znode::Watches& table, const ClientMap& clients) const {
    if (!core_.machine().is_consistent()) return;
    ZABD_ASSERT(events_.empty());
    const auto& tree = core_.machine().state().tree;
    for (const auto& [path, queue] : queues_) {
        const auto* parent = tree.find(path);
        if (!parent && core_.pipeline.residence() != Residence::kInMemory) continue;
        ZABD_ASSERT(parent);
        wire::ContenderQueue listed;
        tree.for_each_child(*parent, [&](const znode::Node& child) { listed.add(child.name()); });
        ZABD_ASSERT(listed.contenders() == queue.contenders());
    }
    const auto check_wait = [&](std::string_view path, const std::vector<znode::WatchKind>& kinds) {
        if (std::ranges::count(kinds, znode::WatchKind::kLock) == 0) return;
        const auto queue = queues_.find(znode::parent_path(path));
        ZABD_ASSERT(queue != queues_.end());
        ZABD_ASSERT(queue->second.place_of(znode::base_name(path)).state != wire::Place::State::kGranted);
    };
    for (const auto& [connection, client] : clients) table.for_each_of(connection, 0, SIZE_MAX, check_wait);
}

}  // namespace zabd::core
