#include "core/feeds/feeds.hpp"

#include "base/assert.hpp"
#include "wire/frame_writer.hpp"

#include <algorithm>
#include <limits>

namespace zabd::core {
namespace {

using wire::BatchStatus;

/// Tenants are charged afterwards, so this is how far a feed can exceed a rate.
constexpr std::size_t kTenantWindowBytes = 64 << 10;

/// In memory, in all tables together.
std::size_t feed_bytes(std::string_view root) { return 512 + 3 * root.size(); }

bool goes_on(BatchStatus status) { return status == BatchStatus::kMore || status == BatchStatus::kComplete; }

}  // namespace

Feeds::Feeds(const CoreContext& core, const Parts& parts)
    : core_(core),
      parts_(parts),
      log_(core),
      acl_changes_(core.zxid_applied()),
      reader_(core, log_, acl_changes_, parts.replay_buffer) {}

// --- requests --------------------------------------------------------------------------------------------------------

bool Feeds::follow(Client& client, std::string_view root, const wire::SubtreeRequest& request, bool waits,
                   Outputs& out) {
    if (!client.lookup && !count_as_watch(client, root, out)) return false;
    close(client.id, request.id);
    const Key key{client.id, request.id};
    const auto [history, zxid] = request.after;
    auto& feed = feeds_.emplace(key, Feed{key, std::string(root), request.scope, {zxid}, history}).first->second;
    const bool serves = parts_.role.serving() && !hot_restarting_ && has_exact_state(core_.pipeline);
    feed.end = serves ? log_.objection_to(request.after) : BatchStatus::kInterrupted;
    if (!feed.end) feed.history = position_applied(core_.pipeline).history;
    feed.owes_position = !waits;
    if (const auto* query = std::get_if<SubtreeQuery>(client.lookup.get())) feed.with_lists = query->with_lists;
    if (!client.lookup) {
        feed.window_bytes = parts_.limiter.counts_bytes() ? kTenantWindowBytes : core_.options.feed_window_bytes;
        feed.told_at = core_.now.monotonic;
        feed.in_silence = silence_.insert(silence_.end(), &feed);
    }
    make_due(feed);
    return true;
}

bool Feeds::count_as_watch(const Client& client, std::string_view root, Outputs& out) {
    auto& watches = parts_.watches;
    if (bytes_ + watches.table().memory_bytes() >= watches.bytes_max()) {
        out.items.emplace_back(client.hit(Limit::kWatchMemory, root));
        return false;
    }
    std::pair key(client.id, std::string(root));
    if (!roots_.contains(key) && !watches.add(client, root, znode::WatchKind::kFeed, out)) return false;
    ++roots_[std::move(key)];
    bytes_ += feed_bytes(root);
    return true;
}

void Feeds::close(ConnectionId connection, std::int64_t id) {
    if (const auto found = feeds_.find({connection, id}); found != feeds_.end()) remove(found->second);
}

void Feeds::drop(ConnectionId connection) {
    auto next = feeds_.lower_bound({connection, std::numeric_limits<std::int64_t>::min()});
    while (next != feeds_.end() && next->first.first == connection) remove((next++)->second);
}

void Feeds::end_wait(ConnectionId lookup) {
    const auto found = feeds_.lower_bound({lookup, std::numeric_limits<std::int64_t>::min()});
    if (found != feeds_.end() && found->first.first == lookup) end(found->second, BatchStatus::kPaused);
}

void Feeds::remove(Feed& feed) {
    if (feed.state == Feed::State::kWaiting) waiting_for(feed).remove(feed);
    if (feed.state == Feed::State::kAwaitsLog) awaiting_log_.erase(feed.in_log_queue);
    if (feed.in_silence) {
        silence_.erase(*feed.in_silence);
        bytes_ -= feed_bytes(feed.root);
        if (const auto root = roots_.find({feed.key.first, feed.root}); --root->second == 0) {
            roots_.erase(root);
            parts_.watches.table().remove({feed.root, feed.key.first, znode::WatchKind::kFeed});
        }
    }
    feeds_.erase(Key(feed.key));
}

// --- states ----------------------------------------------------------------------------------------------------------

void Feeds::wake(Feed& feed) {
    if (feed.state == Feed::State::kWaiting) {
        waiting_for(feed).remove(feed);
        feed.cursor.read = core_.zxid_applied();
    }
    if (feed.state == Feed::State::kAwaitsLog) awaiting_log_.erase(feed.in_log_queue);
    if (feed.state != Feed::State::kDue) make_due(feed);
}

void Feeds::make_due(Feed& feed) {
    feed.state = Feed::State::kDue;
    auto& client = parts_.connections.at(feed.key.first);
    client.due_feeds.push_back(std::int64_t{feed.key.second});
    parts_.give_turn(client);
}

void Feeds::end(Feed& feed, BatchStatus status) {
    if (!feed.end) feed.end = status;
    wake(feed);
}

Feeds::Feed* Feeds::take_due(Client& client) {
    while (!client.due_feeds.empty()) {
        const auto found = feeds_.find({client.id, client.due_feeds.pop_front()});
        if (found != feeds_.end() && found->second.state == Feed::State::kDue) return &found->second;
    }
    return nullptr;
}

// --- turns -----------------------------------------------------------------------------------------------------------

Feeds::Served Feeds::serve(Feed& feed, Client& client, std::string& bytes, Outputs& out) {
    using enum ChangeReader::Stop;
    const auto begin = bytes.size();
    const auto* query = std::get_if<SubtreeQuery>(client.lookup.get());
    const bool as_watch = query && query->as_watch;
    std::size_t bytes_wanted = 0;
    const auto fits = [&](std::size_t more) {
        if (!query) return parts_.replies.buffers().admits(client.id, more);
        if (bytes.size() + more > query->bytes_max) bytes_wanted = more;
        return bytes_wanted == 0;
    };
    const ChangeReader::Asked asked{feed.root,       feed.scope, client.identities,
                                    std::cref(fits), as_watch,   feed.with_lists};
    const auto stop = feed.end ? kComplete : reader_.read(asked, feed.cursor, bytes);
    const auto written = bytes.size() - begin;
    if (stop == kNoAuth) feed.end = BatchStatus::kNoAuth;
    if (parts_.limiter.any() && !as_watch) parts_.limiter.charge_bytes(client, feed.root, written);

    const auto status = feed.end.value_or(stop == kComplete ? BatchStatus::kComplete : BatchStatus::kMore);
    const bool speaks = written != 0 || bytes_wanted != 0 || feed.end || (feed.owes_position && stop == kComplete);
    if (speaks) feed.owes_position = stop != kComplete;
    if (feed.end) {
        feed.state = Feed::State::kNew;
    } else if (stop == kComplete) {
        feed.state = Feed::State::kWaiting;
        waiting_for(feed).add(feed);
    } else if (stop == kAwaitsLog) {
        feed.state = Feed::State::kAwaitsLog;
        feed.in_log_queue = awaiting_log_.insert(awaiting_log_.end(), &feed);
        read_log(out);
    } else {
        client.due_feeds.push_back(std::int64_t{feed.key.second});
    }
    if (!speaks) return {.blocked = stop == kNoSpace};
    return {wire::BatchHead{feed.key.second, status, {feed.history, feed.cursor.read}}, false, bytes_wanted};
}

bool Feeds::send_next(Client& client, Outputs& out) {
    ZABD_ASSERT(!client.unsent.has_events());
    if (client.phase == Client::Phase::kClosing || !parts_.replies.poll_feed_space(client, out)) return false;
    auto* feed = take_due(client);
    if (!feed) return false;
    wire::ReplyWriter writer(out.bytes);
    const auto head_at = out.bytes.size();
    wire::encode(writer.encoder(), wire::BatchHead{});
    auto [head, blocked, bytes_wanted] = serve(*feed, client, out.bytes, out);
    if (!head) {
        out.bytes.resize(writer.begin());
        return !blocked;
    }
    feed->window_bytes -= std::min(feed->window_bytes, out.bytes.size() - writer.begin());
    if (feed->window_bytes == 0 && goes_on(head->status)) head->status = BatchStatus::kPaused;
    wire::InPlaceEncoder in_place(&out.bytes[head_at]);
    wire::encode(in_place, *head);
    writer.finish_reply({wire::kXidFeed, core_.zxid_applied(), wire::ErrorCode::kOk});
    parts_.replies.send_unasked(client, writer.begin(), out);
    feed->told = head->position.zxid;
    feed->told_at = core_.now.monotonic;
    silence_.splice(silence_.end(), silence_, *feed->in_silence);
    if (!goes_on(head->status)) remove(*feed);
    return true;
}

std::optional<SubtreeAnswer> Feeds::answer(Client& client, Outputs& out) {
    auto* feed = take_due(client);
    if (!feed) return std::nullopt;
    SubtreeAnswer answer;
    const auto served = serve(*feed, client, answer.entries, out);
    if (!served.head) return std::nullopt;
    answer.head = *served.head;
    answer.bytes_wanted = served.bytes_wanted;
    remove(*feed);
    return answer;
}

// --- the log ---------------------------------------------------------------------------------------------------------

void Feeds::read_log(Outputs& out) {
    if (!awaiting_log_.empty() && !log_.reading()) log_.read(awaiting_log_.front()->cursor.needed(), out);
}

void Feeds::on(const LogRead& read, Outputs& out) {
    const auto asked = log_.reading();
    log_.on(read);
    for (auto next = awaiting_log_.begin(); next != awaiting_log_.end();) {
        auto& feed = **next++;
        if (log_.next(feed.cursor.needed())) {
            wake(feed);
        } else if (feed.cursor.needed() == asked) {
            end(feed, BatchStatus::kTooOld);
        }
    }
    read_log(out);
}

// --- changes ---------------------------------------------------------------------------------------------------------

void Feeds::applied(const Applied& applied) {
    const auto zxid = applied.header.zxid;
    if (!applied.exact) return acl_changes_.forget(zxid);
    const auto& changes = core_.machine().changes();
    const auto& state = core_.machine().state();
    const auto wake_for = [&](std::string_view path, bool only_its_list = false) {
        const auto wake_one = [&](Feed& feed) {
            core_.work.add(Work::kItem / 4);
            feed.cursor.read = applied.before;
            make_due(feed);
        };
        core_.work.add(Work::kItem / 4);
        waiting_with_lists_.take(path, wake_one);
        if (!only_its_list) waiting_.take(path, wake_one);
    };
    for (const auto& trigger : changes.triggers) {
        if (trigger.acl != AclId::kOpen && trigger.type == wire::EventType::kNodeDeleted)
            acl_changes_.note_deletion(zxid, trigger, state.acls);
        if (!feeds_.empty()) wake_for(trigger.path, trigger.type == wire::EventType::kNodeChildrenChanged);
    }
    if (state.tenants.changed_at() == zxid)
        for (auto& [key, feed] : feeds_) {
            if (feed.state != Feed::State::kWaiting) continue;
            wake(feed);
            feed.cursor.read = applied.before;
        }
    if (applied.header.type != wire::OpCode::kSetAcl) return;
    const auto path = state.tree.path_of(*changes.nodes.at(0).node);
    acl_changes_.note_set(zxid, path);
    wake_for(path);
}

void Feeds::time_passed() {
    log_.time_passed();
    const auto now = core_.now.monotonic;
    while (!silence_.empty() && now - silence_.front()->told_at >= kProgressInterval) {
        auto& feed = *silence_.front();
        feed.told_at = now;
        silence_.splice(silence_.end(), silence_, silence_.begin());
        if (feed.told == core_.zxid_applied()) continue;
        feed.owes_position = true;
        if (feed.state == Feed::State::kWaiting) wake(feed);
    }
}

void Feeds::interrupt_all() {
    for (auto& [key, feed] : feeds_) end(feed, BatchStatus::kInterrupted);
}

void Feeds::set_hot_restarting(bool now) {
    hot_restarting_ = now;
    if (now) interrupt_all();
}

}  // namespace zabd::core
