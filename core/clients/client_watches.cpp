#include "core/clients/client_watches.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <tuple>

namespace zabd::core {

bool ClientWatches::add(const Client& client, std::string_view path, znode::WatchKind kind, Outputs& out) {
    const bool too_many = table_.count_of(client.id) >= core_.options.watches_max;
    const bool no_memory = table_.memory_bytes() >= bytes_max();
    if ((too_many || no_memory || limiter_.any()) && !table_.has(path, client.id, wire::WatcherType::kAny)) {
        if (too_many || no_memory) {
            const auto limit = too_many ? Limit::kConnectionWatches : Limit::kWatchMemory;
            out.items.emplace_back(client.hit(limit, path));
            return false;
        }
        if (!limiter_.admits_watch(client, path, out)) return false;
    }
    table_.add({.path = path, .connection = client.id, .kind = kind});
    return true;
}

bool ClientWatches::may_set_again(const Client& client, std::size_t count, Outputs& out) {
    if (table_.count_of(client.id) + count > core_.options.watches_max) {
        out.items.emplace_back(client.hit(Limit::kConnectionWatches));
        return false;
    }
    limiter_.count_watches(client, count);
    return true;
}

std::uint64_t ClientWatches::bytes_max() const {
    const auto state_max = core_.options.state_bytes_max;
    if (state_max == 0) return std::numeric_limits<std::uint64_t>::max() / 2;
    return core_.options.watch_bytes_reserved + state_max - std::min(core_.machine().memory_bytes(), state_max);
}

std::vector<ClientImage::Watch> ClientWatches::image_of(ConnectionId connection) const {
    std::vector<ClientImage::Watch> watches;
    table_.for_each_of(connection, 0, std::numeric_limits<std::size_t>::max(),
                       [&](std::string_view path, const std::vector<znode::WatchKind>& kinds) {
                           for (const auto kind : kinds)
                               watches.push_back({std::string(path), static_cast<std::int32_t>(kind)});
                       });
    return watches;
}

void ClientWatches::adopt(ConnectionId connection, const std::vector<ClientImage::Watch>& watches) {
    for (const auto& watch : watches)
        table_.add({.path = watch.path, .connection = connection, .kind = static_cast<znode::WatchKind>(watch.kind)});
}

void ClientWatches::drop(ConnectionId connection) {
    if (table_.count_of(connection) == 0) return;
    dropped_.push_back({connection, core_.now.monotonic});
    ++core_.status.counters.watchers_dropped;
    maintain();
}

void ClientWatches::maintain() {
    constexpr std::size_t kCountedPerItem = 16;
    while (has_work() && core_.work.may_continue(WorkKind::kWatches)) {
        core_.work.add(Work::kItem);
        table_.count_some(kCountedPerItem);
        if (dropped_.empty() || table_.remove_some(dropped_.front().connection, 1) != 0) continue;
        core_.status.counters.watcher_removal.add(core_.ms_since(dropped_.front().at));
        dropped_.pop_front();
    }
}

/// An excess of a sixteenth is tolerated, so that a client that is refused a watch does not lose the others too.
bool ClientWatches::over_budget() const { return table_.memory_bytes() > bytes_max() + bytes_max() / 16; }

Client* ClientWatches::eviction_candidate(ClientMap& clients) const {
    if (!dropped_.empty() || !over_budget()) return nullptr;
    const auto rank = [&](const auto& entry) { return std::tuple(table_.count_of(entry.first), entry.first); };
    const auto most = std::ranges::max_element(clients, {}, rank);
    return most == clients.end() ? nullptr : &most->second;
}

}  // namespace zabd::core
