#include "znode/watches.hpp"

#include "base/assert.hpp"
#include "znode/node_store.hpp"

#include <algorithm>
#include <utility>

namespace zabd::znode {

namespace {

using wire::EventType;
using wire::WatcherType;

constexpr std::uint8_t bit(WatchKind kind) { return static_cast<std::uint8_t>(1u << static_cast<unsigned>(kind)); }

constexpr std::uint8_t kData = bit(WatchKind::kData);
constexpr std::uint8_t kChild = bit(WatchKind::kChild);
constexpr std::uint8_t kPersistent = bit(WatchKind::kPersistent);
constexpr std::uint8_t kRecursive = bit(WatchKind::kPersistentRecursive);
constexpr std::uint8_t kLock = bit(WatchKind::kLock);
constexpr std::uint8_t kFeed = bit(WatchKind::kFeed);
constexpr std::uint8_t kDataTable = kData | kPersistent | kRecursive | kLock | kFeed;
constexpr std::uint8_t kChildTable = kChild | kPersistent;

// In memory, with spare capacity and the allocator's overhead.
constexpr std::size_t kWatchedPathBytes = 120;
constexpr std::size_t kWatcherBytes = 32;

std::uint8_t kinds_fired_once_by(EventType type) {
    switch (type) {
        case EventType::kNodeCreated:
        case EventType::kNodeDataChanged: return kData;
        case EventType::kNodeDeleted: return kData | kChild;
        case EventType::kNodeChildrenChanged: return kChild;
    }
    return 0;
}

std::uint8_t kinds_of(WatcherType type) {
    switch (type) {
        case WatcherType::kChildren: return kChild;
        case WatcherType::kData: return kData;
        case WatcherType::kAny: return kData | kChild | kPersistent | kRecursive | kLock;
        case WatcherType::kPersistent: return kPersistent;
        case WatcherType::kPersistentRecursive: return kRecursive;
    }
    return 0;
}

auto position(auto& watchers, ConnectionId connection) {
    return std::lower_bound(watchers.begin(), watchers.end(), connection,
                            [](const auto& watcher, ConnectionId wanted) { return watcher.connection < wanted; });
}

}  // namespace

bool Watches::Path::any(Kinds kinds) const {
    for (std::size_t kind = 0; kind < by_kind.size(); ++kind)
        if ((kinds >> kind & 1) != 0 && by_kind[kind] != 0) return true;
    return false;
}

Slot Watches::slot_of(std::string_view path) const {
    return index_.find(hash_of_path(path), [&](Slot slot) { return paths_[slot].text == path; });
}

void Watches::add(const Watch& watch) {
    auto slot = slot_of(watch.path);
    if (slot == kNoSlot) slot = add_path(watch.path);
    auto& path = paths_[slot];
    auto at = position(path.watchers, watch.connection);
    if (at == path.watchers.end() || at->connection != watch.connection) {
        at = path.watchers.insert(at, {.connection = watch.connection});
        ++path.tombstones;
    }
    change_kinds(slot, *at, at->kinds | bit(watch.kind));
}

Slot Watches::add_path(std::string_view path) {
    const auto slot = first_free_ == kNoSlot ? static_cast<Slot>(paths_.grow())
                                             : std::exchange(first_free_, paths_[first_free_].next_free);
    paths_[slot].text = path;
    index_.add(hash_of_path(path), slot);
    memory_bytes_ += kWatchedPathBytes + path.size();
    return slot;
}

// --- events ----------------------------------------------------------------------------------------------------------

void Watches::fire(EventType type, std::string_view path, Fired& fired) {
    fired.once.clear();
    fired.groups.clear();
    if (empty()) return;
    if (const auto slot = slot_of(path); slot != kNoSlot) {
        add_group(slot, WatchKind::kPersistent, fired);
        fire_once(slot, kinds_fired_once_by(type), fired.once);
    }
    if (type == EventType::kNodeChildrenChanged) return;
    recursive_.for_each_covering(
        path, [&](std::string_view, Slot slot) { add_group(slot, WatchKind::kPersistentRecursive, fired); });
}

void Watches::fire_lock(std::string_view path, Fired& fired) {
    fired.once.clear();
    fired.groups.clear();
    if (const auto slot = slot_of(path); slot != kNoSlot) fire_once(slot, kLock, fired.once);
}

void Watches::fire_once(Slot slot, Kinds firing, std::vector<ConnectionId>& notified) {
    if (!paths_[slot].any(firing)) return;
    for (auto& watcher : paths_[slot].watchers) {
        if ((watcher.kinds & firing) == 0) continue;
        notified.push_back(watcher.connection);
        change_kinds(slot, watcher, watcher.kinds & static_cast<Kinds>(~firing));
    }
    sweep(slot);
}

void Watches::add_group(Slot slot, WatchKind kind, Fired& fired) const {
    if (paths_[slot].any(bit(kind))) fired.groups.push_back(WatcherGroup{std::uint64_t{slot} << 8 | bit(kind)});
}

void Watches::for_each_in(WatcherGroup group, const std::function<void(ConnectionId)>& visit) const {
    const auto kinds = static_cast<Kinds>(group);
    const auto& path = paths_[std::to_underlying(group) >> 8];
    ZABD_ASSERT(path.any(kinds));
    for (const auto& watcher : path.watchers)
        if ((watcher.kinds & kinds) != 0) visit(watcher.connection);
}

// --- removing --------------------------------------------------------------------------------------------------------

bool Watches::has(std::string_view path, ConnectionId connection, WatcherType type) const {
    const auto slot = slot_of(path);
    if (slot == kNoSlot) return false;
    const auto& watchers = paths_[slot].watchers;
    const auto at = position(watchers, connection);
    return at != watchers.end() && at->connection == connection && (at->kinds & kinds_of(type)) != 0;
}

bool Watches::remove(std::string_view path, ConnectionId connection, WatcherType type) {
    if (!has(path, connection, type)) return false;
    remove_kinds(path, connection, kinds_of(type));
    return true;
}

void Watches::remove(const Watch& watch) { remove_kinds(watch.path, watch.connection, bit(watch.kind)); }

void Watches::remove_kinds(std::string_view path, ConnectionId connection, Kinds kinds) {
    const auto slot = slot_of(path);
    auto& watcher = *position(paths_[slot].watchers, connection);
    change_kinds(slot, watcher, watcher.kinds & static_cast<Kinds>(~kinds));
    sweep(slot);
}

std::size_t Watches::remove_some(ConnectionId connection, std::size_t paths_max) {
    const auto count = std::min(count_of(connection), paths_max);
    for (auto left = count; left != 0; --left) {
        const auto slot = owners_.at(connection).paths.back();
        auto& watcher = *position(paths_[slot].watchers, connection);
        ZABD_ASSERT(watcher.connection == connection);
        change_kinds(slot, watcher, 0);
        sweep(slot);
    }
    return count;
}

void Watches::sweep(Slot slot) {
    auto& path = paths_[slot];
    if (2 * std::size_t{path.tombstones} <= path.watchers.size()) return;
    std::erase_if(path.watchers, [](const Watcher& watcher) { return watcher.kinds == 0; });
    path.tombstones = 0;
    if (!path.watchers.empty()) return;
    index_.remove(hash_of_path(path.text), slot);
    memory_bytes_ -= kWatchedPathBytes + path.text.size();
    std::string().swap(path.text);
    path.watchers = std::vector<Watcher>();
    path.next_free = std::exchange(first_free_, slot);
    ZABD_ASSERT(index_.size() != 0 || (empty() && count_ == 0 && memory_bytes_ == 0));
}

// --- counts ----------------------------------------------------------------------------------------------------------

/// All changes of a watcher's kinds are made here, so that its owner's list and the counts stay correct.
void Watches::change_kinds(Slot slot, Watcher& watcher, Kinds kinds) {
    const auto before = std::exchange(watcher.kinds, kinds);
    if (before == kinds) return;
    auto& path = paths_[slot];
    auto& owner = owners_[watcher.connection];
    count_kinds(slot, owner, before, kinds);
    if (before == 0) {
        watcher.place = static_cast<std::uint32_t>(owner.paths.size());
        owner.paths.push_back(slot);
        ZABD_ASSERT(path.tombstones != 0);
        --path.tombstones;
        subtrees_.add(slot, path.text);
        memory_bytes_ += kWatcherBytes;
    } else if (kinds == 0) {  // the owner's last path moves into the place
        ZABD_ASSERT(owner.paths.at(watcher.place) == slot);
        const auto last = owner.paths.back();
        owner.paths[watcher.place] = last;
        owner.paths.pop_back();
        if (last != slot) position(paths_[last].watchers, watcher.connection)->place = watcher.place;
        if (owner.paths.empty()) owners_.erase(watcher.connection);
        ++path.tombstones;
        subtrees_.remove(slot, path.text);
        memory_bytes_ -= kWatcherBytes;
    }
}

void Watches::count_kinds(Slot slot, Owner& owner, Kinds before, Kinds after) {
    auto& path = paths_[slot];
    const auto follow = [](auto& count, bool was, bool is) { count = count + (is ? 1 : 0) - (was ? 1 : 0); };
    const auto follow_kinds = [&](auto& count, Kinds kinds) {
        follow(count, (before & kinds) != 0, (after & kinds) != 0);
    };
    const bool path_was_in = path.any(kDataTable);
    const bool was_recursive = path.any(kRecursive);
    const bool owner_was_in = owner.data_watches != 0;
    for (std::size_t kind = 0; kind < path.by_kind.size(); ++kind)
        follow_kinds(path.by_kind[kind], static_cast<Kinds>(1U << kind));
    follow_kinds(count_, kDataTable);
    follow_kinds(count_, kChildTable);
    follow_kinds(owner.data_watches, kDataTable);
    follow_kinds(data_counts_.watches, kDataTable);
    follow(data_counts_.paths, path_was_in, path.any(kDataTable));
    follow(data_counts_.connections, owner_was_in, owner.data_watches != 0);

    const auto changed = before ^ after;
    if ((changed & (kPersistent | kRecursive)) != 0) ++revision_;
    if (was_recursive == path.any(kRecursive)) return;
    if (was_recursive) {
        recursive_.remove(path.text);
        memory_bytes_ -= PathTrie::kPathBytes + path.text.size();
    } else {
        recursive_.add(path.text, slot);
        memory_bytes_ += PathTrie::kPathBytes + path.text.size();
    }
}

std::size_t Watches::count_of(ConnectionId connection) const {
    const auto found = owners_.find(connection);
    return found == owners_.end() ? 0 : found->second.paths.size();
}

void Watches::count_some(std::size_t paths_max) {
    subtrees_.catch_up(paths_.size(), paths_max, [&](std::size_t slot) {
        const auto& path = paths_[slot];
        return std::pair(std::string_view(path.text), path.watchers.size() - path.tombstones);
    });
}

// --- listing ---------------------------------------------------------------------------------------------------------

void Watches::for_each_of(ConnectionId connection, std::size_t from, std::size_t max,
                          const std::function<void(std::string_view, const std::vector<WatchKind>&)>& visit) const {
    using enum WatchKind;
    const auto found = owners_.find(connection);
    if (found == owners_.end()) return;
    const auto& slots = found->second.paths;
    for (auto i = from; i < slots.size() && i - from < max; ++i) {
        const auto& path = paths_[slots[i]];
        const auto watcher = position(path.watchers, connection);
        std::vector<WatchKind> kinds;
        for (const auto kind : {kData, kChild, kPersistent, kPersistentRecursive, WatchKind::kLock, WatchKind::kFeed})
            if ((watcher->kinds & bit(kind)) != 0) kinds.push_back(kind);
        visit(path.text, kinds);
    }
}

std::size_t Watches::for_each_data_watch(std::size_t from, std::size_t max,
                                         const std::function<void(std::string_view, ConnectionId)>& visit) const {
    constexpr std::size_t kPathBytesPerLook = 128;
    for (std::size_t looked_at = 0; from < paths_.size(); ++from) {
        if (looked_at >= max) return from;
        const auto& path = paths_[from];
        looked_at += 1 + path.watchers.size() + path.text.size() / kPathBytesPerLook;
        for (const auto& watcher : path.watchers)
            if ((watcher.kinds & kDataTable) != 0) visit(path.text, watcher.connection);
    }
    return 0;
}

}  // namespace zabd::znode
