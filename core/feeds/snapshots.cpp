#include "core/feeds/snapshots.hpp"

#include "base/assert.hpp"
#include "core/feeds/committed_log.hpp"
#include "znode/path.hpp"

#include <limits>

namespace zabd::core {
namespace {

using wire::BatchStatus;

constexpr std::size_t kOpenBytes = 256;  // in all tables together, besides the walk
constexpr std::size_t kDropsPerBatch = 1024;

ConnectionId owner_for(const Client& client) { return client.lookup ? ConnectionId::kNone : client.id; }

}  // namespace

wire::BatchHead Snapshots::page(const Client& client, std::string_view root, const wire::SubtreeRequest& request,
                                std::string& entries, SnapshotWalk::Room* room) {
    ZABD_ASSERT(core_.machine().is_consistent());
    const Key key{owner_for(client), request.id};
    const bool is_first = request.action == wire::SubtreeRequest::Action::kFirstPage;
    const bool has_state = has_exact_state(core_.pipeline);
    if (is_first || !has_state) close(client, request.id);
    if (is_first && has_state && walk_bytes_ <= core_.event_bytes_max() / 2) {
        open_.emplace(key, Open{{root, request.scope, position_applied(core_.pipeline)}, {}});
        by_position_.emplace(core_.zxid_applied(), key);
        roots_.emplace(root);
    }
    const auto found = open_.find(key);
    if (found == open_.end()) return {request.id, BatchStatus::kInterrupted};

    auto& [walk, used_at, bytes] = found->second;
    const auto begin = entries.size();
    znode::Permissions permissions(client.identities);
    const auto status = walk.write({core_, former_, permissions, core_.options.snapshot_page_bytes, entries, room});
    const wire::BatchHead head{request.id, status, walk.position()};
    if (status == BatchStatus::kInterrupted) entries.resize(begin);
    if (limiter_.any()) limiter_.charge_bytes(client, walk.root(), entries.size() - begin);
    used_at = core_.now.monotonic;
    walk_bytes_ -= std::exchange(bytes, kOpenBytes + walk.bytes());
    walk_bytes_ += bytes;
    if (status != BatchStatus::kMore) remove(found);
    keep_within_memory();
    return head;
}

void Snapshots::close(const Client& client, std::int64_t id) {
    if (const auto found = open_.find({owner_for(client), id}); found != open_.end()) remove(found);
}

void Snapshots::drop(ConnectionId connection) {
    auto next = open_.lower_bound({connection, std::numeric_limits<std::int64_t>::min()});
    while (next != open_.end() && next->first.first == connection) remove(next++);
}

void Snapshots::remove(Entry entry) {
    const auto& [key, open] = *entry;
    by_position_.erase({open.walk.position().zxid, key});
    roots_.erase(roots_.find(open.walk.root()));
    walk_bytes_ -= open.bytes;
    open_.erase(entry);
}

// --- changes ---------------------------------------------------------------------------------------------------------

bool Snapshots::covers(std::string_view path) const {
    for (; !roots_.contains(path); path = znode::parent_path(path))
        if (path == znode::kRootPath) return false;
    return true;
}

void Snapshots::save_for(std::string_view txn) {
    using enum znode::Effect::Kind;
    const auto& state = core_.machine().state();
    const auto header = znode::read_effects(txn, effects_);
    const auto newest = by_position_.rbegin()->first;
    const auto save = [&](std::string_view path) {
        if (const auto* node = state.tree.find(path)) former_.save(*node, state, header.zxid, newest);
    };
    const auto save_if_covered = [&](std::string_view path, bool with_parent) {
        core_.work.add(Work::kItem);
        if (!covers(path)) return;
        save(path);
        if (with_parent) save(znode::parent_path(path));
    };
    for (const auto& effect : effects_) {
        if (effect.kind != kEndSession) {
            save_if_covered(effect.path, effect.kind == kCreate || effect.kind == kDelete);
            continue;
        }
        for (const auto& path : state.tree.ephemerals_of(header.session)) save_if_covered(path, true);
    }
    keep_within_memory();
}

void Snapshots::state_replaced() {
    while (!open_.empty()) remove(open_.begin());
    while (drop_unneeded()) {
    }
}

// --- memory ----------------------------------------------------------------------------------------------------------

bool Snapshots::drop_unneeded() { return former_.drop_one(open_.empty() ? kZxidUnknown : by_position_.begin()->first); }

void Snapshots::keep_within_memory() {
    while (former_.bytes() + walk_bytes_ > core_.event_bytes_max())
        if (!drop_unneeded()) remove(open_.find(by_position_.begin()->second));
}

void Snapshots::time_passed() {
    for (std::size_t dropped = 0; dropped < kDropsPerBatch && drop_unneeded();) ++dropped;
    if (open_.empty() || core_.now.monotonic < sweep_at_) return;
    sweep_at_ = core_.now.monotonic + kIdleMax / 16;
    for (auto next = open_.begin(); next != open_.end();)
        if (const auto entry = next++; core_.now.monotonic - entry->second.used_at > kIdleMax) remove(entry);
}

}  // namespace zabd::core
