#include "recipes/queue.hpp"

#include "recipes/attempts.hpp"
#include "recipes/paths.hpp"
#include "recipes/sequence_reset.hpp"
#include "recipes/waiting.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <type_traits>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using std::chrono::system_clock;

namespace {

/// Rounded up, so that an entry is never due too early.
std::int64_t ms_since_1970(system_clock::time_point due) {
    return std::chrono::ceil<client::Millis>(due.time_since_epoch()).count();
}

/// Rounded down.
std::int64_t ms_now() { return std::chrono::floor<client::Millis>(system_clock::now().time_since_epoch()).count(); }

}  // namespace

// --- producer ---

asio::awaitable<std::string> QueueProducer::put(Messages messages) {
    return put_entry(std::move(messages), QueueForm::kPlain, 0);
}

asio::awaitable<std::string> QueueProducer::put_with_priority(Messages messages, std::int32_t priority) {
    return put_entry(std::move(messages), QueueForm::kPriority, priority);
}

asio::awaitable<std::string> QueueProducer::put_delayed(Messages messages, system_clock::time_point due) {
    return put_entry(std::move(messages), QueueForm::kDelay, ms_since_1970(due));
}

asio::awaitable<std::string> QueueProducer::put_entry(Messages messages, QueueForm form, std::int64_t rank) {
    const auto base = child_of(path_, entry_base(form, rank));
    const auto data = encode_messages(messages);
    const auto options = with_acl(acl_, CreateMode::kPersistentSequential);
    SequenceReset reset(client_, path_);
    for (;;) {
        const auto [error, created] = co_await client_.create(base, data, options, as_value);
        if (!error) co_return created.path.substr(created.path.rfind('/') + 1);
        if (error == Errc::kNoNode) {
            co_await ensure_parent(client_, base, acl_);
            continue;
        }
        if (error != Errc::kBadArguments) fail(error, path_);
        const bool again = co_await reset.after_refusal(kNoWait);
        if (!again) fail(error, path_);
    }
}

// --- consumer ---

QueueConsumer::QueueConsumer(const client::Handle& client, std::string path, QueueOptions options)
    : client_(client), path_(std::move(path)), options_(std::move(options)), watch_(client.make_watch()) {
    if (options_.lock_path.empty()) options_.lock_path = path_ + "-locks";
}

asio::awaitable<Messages> QueueConsumer::take() { return value_of(wait_for_entry(&QueueConsumer::try_take, kNever)); }

asio::awaitable<std::optional<Messages>> QueueConsumer::take_for(client::Millis timeout) {
    return wait_for_entry(&QueueConsumer::try_take, deadline_in(timeout));
}

asio::awaitable<QueueClaim> QueueConsumer::claim() {
    return value_of(wait_for_entry(&QueueConsumer::try_claim, kNever));
}

asio::awaitable<std::optional<QueueClaim>> QueueConsumer::claim_for(client::Millis timeout) {
    return wait_for_entry(&QueueConsumer::try_claim, deadline_in(timeout));
}

template <class Got>
asio::awaitable<std::optional<Got>> QueueConsumer::wait_for_entry(Attempt<Got> attempt, Deadline deadline) {
    for (;;) {
        if (needs_listing()) {
            co_await unless_unreachable(client_, deadline, list(std::is_same_v<Got, QueueClaim>, deadline));
            if (!listed_) co_return std::nullopt;
        }
        while (!entries_.empty() && front_is_due()) {
            // Remove the entry from the list only after the attempt. If the attempt throws, there will be no event that
            // would bring the entry back into the list.
            const auto entry = entries_.front();
            auto got = co_await (this->*attempt)(entry);
            entries_.pop_front();
            if (got) co_return got;
        }
        const bool stale = co_await wait_until_stale(watch_, std::min(deadline, front_due()));
        if (stale) listed_ = false;
        if (!stale && has_passed(deadline)) co_return std::nullopt;
    }
}

/// A plain queue need not be listed again before all known entries were tried: newer entries come after them.
bool QueueConsumer::needs_listing() {
    while (const auto event = watch_.poll()) {
        if (makes_stale(*event)) listed_ = false;
    }
    return !listed_ && (entries_.empty() || options_.form != QueueForm::kPlain);
}

asio::awaitable<void> QueueConsumer::list(bool without_claimed, Deadline deadline) {
    std::set<std::string> claimed;
    if (without_claimed) {
        const auto locks = co_await list_below(options_.lock_path, deadline);
        claimed.insert(locks.begin(), locks.end());
    }
    const auto children = co_await list_below(path_, deadline);
    auto entries = parse_entries(options_.form, children);
    std::erase_if(entries, [&](const QueueEntry& entry) { return claimed.contains(entry.name); });
    entries_.assign(std::make_move_iterator(entries.begin()), std::make_move_iterator(entries.end()));
    listed_ = true;
}

asio::awaitable<std::vector<std::string>> QueueConsumer::list_below(const std::string& path, Deadline deadline) {
    for (;;) {
        const client::ReadOptions watched{.watch = &watch_};
        auto [error, children] = co_await client_.children(path, watched, as_value);
        if (!error) co_return std::move(children.names);
        if (error == Errc::kNoNode) {
            const auto refusal = co_await outcome_of(client_.ensure_path(path, with_acl(options_.acl)));
            if (!refusal) continue;
            if (refusal != Errc::kNoAuth) fail(refusal, path);
            const auto appeared = co_await client_.exists(path, watched);  // a producer will create it
            if (!appeared) co_return std::vector<std::string>();
        } else if (!co_await retry_in_new_session(client_, error, deadline)) {
            throw_if(error, path);
        }
    }
}

bool QueueConsumer::front_is_due() const {
    return options_.form != QueueForm::kDelay || entries_.front().rank <= ms_now();
}

QueueConsumer::Deadline QueueConsumer::front_due() const {
    if (entries_.empty()) return kNever;
    return deadline_in(client::Millis(entries_.front().rank - ms_now()));
}

asio::awaitable<std::optional<Messages>> QueueConsumer::try_take(const QueueEntry& entry) {
    const auto path = child_of(path_, entry.name);
    for (;;) {
        const auto [missing, node] = co_await client_.get(path, {}, as_value);
        if (missing == Errc::kNoNode) co_return std::nullopt;
        if (co_await retry_in_new_session(client_, missing)) continue;
        throw_if(missing, path);
        const auto [error] = co_await client_.remove(path, {.version = node.stat.version}, as_value);
        if (!error) co_return decode_messages(node.data);
        if (error == Errc::kNoNode) co_return std::nullopt;
        if (error == Errc::kBadVersion) continue;
        if (client::may_have_been_applied(error)) {
            // If the entry still exists, try again. If not, either this client or another one has deleted it, and there
            // is no way to find out which.
            const auto [unknown, present] = co_await client_.exists(path, {.linearizable = true}, as_value);
            if (unknown || !present) throw_if(error, path);
        } else if (!co_await retry_in_new_session(client_, error)) {
            throw_if(error, path);
        }
    }
}

asio::awaitable<std::optional<QueueClaim>> QueueConsumer::try_claim(const QueueEntry& entry) {
    const auto session = client_.session_id();
    auto lock = co_await QueueLock::acquire(client_, options_.lock_path, entry.name, options_.acl);
    if (!lock) co_return std::nullopt;
    auto path = child_of(path_, entry.name);
    const auto [missing, node] = co_await client_.get(path, {}, as_value);
    if (missing == Errc::kNoNode) co_return std::nullopt;  // another consumer was done with it; `lock` is released
    if (client_.session_id() != session) co_return std::nullopt;
    if (co_await retry_in_new_session(client_, missing)) co_return std::nullopt;
    throw_if(missing, path);
    co_return QueueClaim(client_, std::move(path), decode_messages(node.data), *std::move(lock));
}

// --- claim ---

QueueClaim::QueueClaim(const client::Handle& client, std::string entry_path, Messages messages, QueueLock lock)
    : client_(client), entry_path_(std::move(entry_path)), messages_(std::move(messages)), lock_(std::move(lock)) {}

asio::awaitable<bool> QueueClaim::done() {
    client::Multi multi;
    multi.remove(entry_path_);
    lock_.add_removal(multi);
    for (;;) {
        const auto session = client_.session_id();
        const auto [error, results] = co_await client_.multi(multi, {}, as_value);
        if (!error) break;
        if (error == Errc::kNoNode) co_return false;
        if (client::may_have_been_applied(error)) {
            const auto [unknown, entry] = co_await client_.exists(entry_path_, {.linearizable = true}, as_value);
            const bool still_locked = client_.session_id() == session;  // so no other consumer can have deleted it
            if (!unknown && !entry && still_locked) break;
            if (unknown && !client::is_retryable(unknown)) fail(error, entry_path_);
        } else if (!co_await retry_in_new_session(client_, error)) {
            throw_if(error, entry_path_);
        }
    }
    lock_.forget();
    co_return true;
}

asio::awaitable<void> QueueClaim::give_back() { co_await lock_.remove(); }

}  // namespace zabd::recipes
