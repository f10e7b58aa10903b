#include "core/clients/event_queues.hpp"

#include "base/assert.hpp"
#include "wire/place_request.hpp"
#include "znode/acl_rules.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace zabd::core {

std::size_t write_event(wire::EventType type, std::string_view path, Zxid zxid, wire::FrameWriter& writer) {
    wire::encode(writer.encoder(), wire::ReplyHeader{wire::kXidWatchEvent, zxid, wire::ErrorCode::kOk});
    wire::encode(writer.encoder(), wire::WatcherEvent{type, wire::kStateSyncConnected, path});
    return writer.finish();
}

const std::vector<Client*>& EventQueues::add(const Applied& applied) {
    begun_.clear();
    if (watches_.empty()) return begun_;
    if (std::exchange(revision_, watches_.revision()) != watches_.revision()) seal();
    for (const auto& trigger : core_.machine().changes().triggers) {
        watches_.fire(trigger.type, trigger.path, fired_);
        if (!fired_.once.empty() || !fired_.groups.empty()) notify(trigger, applied.before, applied.header.zxid);
    }
    return begun_;
}

const std::vector<Client*>& EventQueues::add(const std::vector<LockEvent>& events, Zxid before) {
    begun_.clear();
    for (const auto& [type, path] : events) {
        watches_.fire_lock(path, fired_);
        if (!fired_.once.empty()) notify({type, path}, before, core_.zxid_applied());
    }
    return begun_;
}

void EventQueues::notify(const znode::Trigger& trigger, Zxid before, Zxid zxid) {
    add_event(trigger, before, zxid);
    auto watchers = fired_.once.size();
    if (watchers != 0) {
        const auto link = add_link();
        for (const auto connection : fired_.once) push_list(connection, link);
    }
    for (const auto group : fired_.groups) watchers += notify_group(group);
    const auto counted = wire::is_lock_event(trigger.type) ? wire::EventType::kNodeDeleted : trigger.type;
    core_.status.counters.watches_fired.at(static_cast<std::size_t>(counted) - 1).add(watchers);
}

void EventQueues::add_event(const znode::Trigger& trigger, Zxid before, Zxid zxid) {
    if (open_ && open_->frames.size() >= core_.options.send_buffer_bytes / 16) seal();
    if (!open_) {
        open_ = std::make_shared<Fanout>(Fanout{
            .before = before, .since = core_.now.monotonic, .edition = core_.machine().state().tenants.edition()});
        count(sizeof(Fanout));
    }
    const wire::AclList* acl = nullptr;
    if (core_.options.prepare.check_acls && trigger.acl != AclId::kOpen) {
        const auto [kept, fresh] =
            open_->acls.try_emplace(trigger.acl, core_.machine().state().acls.share(trigger.acl));
        acl = kept->second.get();
        if (fresh) count(znode::AclTable::memory_bytes_of(*acl));
    }
    wire::FrameWriter writer(open_->frames);
    const auto size = write_event(trigger.type, trigger.path, zxid, writer);
    // When the tenants change, all waits for locks end, also those that would be refused now.
    const bool ends_wait = trigger.type == wire::kPlaceChanged;
    open_->events.push_back({writer.begin(), size, acl, ends_wait ? 0 : trigger.path.size(),
                             ends_wait ? nullptr : share_tenant(trigger.path)});
    count(size + sizeof(Fanout::Event));
}

std::shared_ptr<const znode::Tenant> EventQueues::share_tenant(std::string_view path) {
    const auto& tenants = core_.machine().state().tenants;
    const auto* tenant = tenants.empty() ? nullptr : tenants.covering(path);
    if (!tenant) return nullptr;
    if (edition_ != tenants.edition()) {
        edition_ = tenants.edition();
        copies_.clear();
    }
    auto& copy = copies_[tenant];
    if (!copy) copy = std::make_shared<const znode::Tenant>(*tenant);
    return copy;
}

/// For the last event.
std::uint32_t EventQueues::add_link() {
    ZABD_ASSERT(!open_->events.empty());
    open_->links.push_back({.event = static_cast<std::uint32_t>(open_->events.size() - 1)});
    count(sizeof(Fanout::Link));
    return static_cast<std::uint32_t>(open_->links.size() - 1);
}

std::size_t EventQueues::notify_group(znode::Watches::WatcherGroup group) {
    const auto link = add_link();
    const auto [entry, fresh] = lists_.try_emplace(group);
    auto& list = entry->second;
    if (fresh) {
        watches_.for_each_in(group, [&](ConnectionId connection) {
            push_list(connection, link);
            ++list.watchers;
        });
    } else {
        open_->links[list.last_link].next = link;
    }
    list.last_link = link;
    return list.watchers;
}

/// The watches of a connection may outlive it for a moment.
void EventQueues::push_list(ConnectionId connection, std::uint32_t first_link) {
    core_.work.add(Work::of_bytes(sizeof(EventList)));
    const auto found = clients_.find(connection);
    if (found == clients_.end() || found->second.phase == Client::Phase::kClosing) return;
    auto& client = found->second;
    if (client.unsent.events_.empty()) begun_.push_back(&client);
    client.unsent.events_.push_back({open_, first_link});
    ++lists_queued_;
}

void EventQueues::count(std::size_t bytes) {
    open_->bytes += bytes;
    bytes_ += bytes;
    core_.work.add(Work::of_bytes(bytes));
}

void EventQueues::seal() {
    if (!open_) return;
    ZABD_ASSERT(bytes_ >= open_->bytes);
    if (open_.use_count() == 1) bytes_ -= open_->bytes;
    open_.reset();
    if (!lists_.empty()) lists_.clear();
}

void EventQueues::pop_list(Client& client) {
    const auto list = client.unsent.events_.pop_front();
    ZABD_ASSERT(bytes_ >= list.fanout->bytes);
    if (list.fanout.use_count() == 1) bytes_ -= list.fanout->bytes;
    ZABD_ASSERT(lists_queued_ != 0);
    --lists_queued_;
}

std::size_t EventQueues::drain_oldest(Client& client, std::string& bytes) {
    ZABD_ASSERT(core_.machine().is_consistent());
    const auto* fanout = client.unsent.events_.front().fanout.get();
    if (fanout == open_.get()) seal();
    chosen_.clear();
    std::size_t lists = 0;
    for (; lists < client.unsent.events_.size() && client.unsent.events_[lists].fanout.get() == fanout; ++lists)
        for (auto link = client.unsent.events_[lists].first_link; link != Fanout::kEnd; link = fanout->links[link].next)
            chosen_.push_back(fanout->links[link].event);
    if (lists > 1) {
        // Nested recursive watches repeat each event many times, so the repeats go before the sort.
        std::vector<bool> seen(fanout->events.size());
        std::erase_if(chosen_, [&](std::uint32_t event) {
            const bool repeated = seen[event];
            seen[event] = true;
            return repeated;
        });
        std::ranges::sort(chosen_);
    }

    const auto begin = bytes.size();
    std::size_t frames = 0;
    znode::Permissions permissions(client.identities);
    const auto& tenants = core_.machine().state().tenants;
    for (const auto index : chosen_) {
        // A client that may not read the node gets no event. Its one-shot watch is used up all the same.
        const auto& event = fanout->events[index];
        if (event.acl && !permissions.allow(*event.acl, wire::kRead)) continue;
        const std::string_view path(fanout->frames.data() + event.begin + event.size - event.path_size,
                                    event.path_size);
        if (!client.is_admitted(tenants, path, permissions)) continue;
        if (event.tenant && fanout->edition != tenants.edition() && znode::granted(*event.tenant, permissions) == 0)
            continue;
        bytes.append(fanout->frames, event.begin, event.size);
        ++frames;
    }
    core_.work.add(Work::kSocket);
    core_.status.counters.event_bytes += bytes.size() - begin - frames * wire::kFramePrefixBytes;
    while (lists-- != 0) pop_list(client);
    return frames;
}

void EventQueues::drop(Client& client) {
    while (!client.unsent.events_.empty()) pop_list(client);
}

Client* EventQueues::furthest_behind() const {
    const auto age = [](const Client& client) {
        return std::tuple(client.unsent.events_.front().fanout->before, client.id);
    };
    Client* furthest = nullptr;
    for (auto& [id, client] : clients_)
        if (!client.unsent.events_.empty() && (!furthest || age(client) < age(*furthest))) furthest = &client;
    return furthest;
}

}  // namespace zabd::core
