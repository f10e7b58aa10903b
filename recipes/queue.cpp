#include "recipes/queue.hpp"

#include "recipes/attempts.hpp"
#include "recipes/lock_queue.hpp"
#include "recipes/paths.hpp"
#include "recipes/queue_finder.hpp"
#include "recipes/queue_line.hpp"
#include "recipes/sequence_reset.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/this_coro.hpp>

#include <algorithm>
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

/// Consumers of different forms wait for different entries.
std::string line_path_of(const std::string& path, QueueForm form) {
    return path + (form == QueueForm::kPlain ? "" : form == QueueForm::kDelay ? "-delay" : "-priority") + "-waiters";
}

/// How long a consumer waits in line before it looks whether the line moves. All together look about twice a second.
Duration patience_among(std::size_t clients) {
    return client::Millis(250) + random_up_to(std::chrono::seconds(clients));
}

/// What a consumer sees while it is not its turn.
class StallDetector {
public:
    void note(const QueueSight& sight, bool has_turn) {
        has_enough_ = sight.has_enough;
        const auto name = sight.entry && !has_turn ? sight.entry->name : std::string();
        if (std::exchange(free_, name) != name) stalled_at_ = name.empty() ? kNever : deadline_in(kStallTime);
    }

    /// The same entry has been free for so long that the first consumer must hang.
    [[nodiscard]] bool is_stalled() const { return has_passed(stalled_at_); }

    /// After the deadline, a call goes on only while there is an entry. So it then looks often, unless one will be left.
    Deadline next_look(Deadline deadline) {
        if (has_enough_) deadline = std::max(deadline, deadline_in(kOvertimeMax));
        if (!has_passed(deadline)) return std::min(deadline, stalled_at_);
        overtime_ = std::min(2 * overtime_, kOvertimeMax);
        return deadline_in(overtime_);
    }

private:
    static constexpr client::Millis kStallTime{1'000};
    static constexpr client::Millis kOvertimeMax = kReplyGrace / 2;  // or the server would seem unreachable

    bool has_enough_ = false;
    std::string free_;
    Deadline stalled_at_ = kNever;
    client::Millis overtime_{10};
};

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
    : client_(client), path_(std::move(path)), options_(std::move(options)) {
    if (options_.lock_path.empty()) options_.lock_path = path_ + "-locks";
}

QueueConsumer::QueueConsumer(QueueConsumer&&) noexcept = default;
QueueConsumer& QueueConsumer::operator=(QueueConsumer&&) noexcept = default;
QueueConsumer::~QueueConsumer() = default;

asio::awaitable<Messages> QueueConsumer::take() { return value_of(get_entry(&QueueConsumer::try_take, kNever)); }

asio::awaitable<std::optional<Messages>> QueueConsumer::take_for(client::Millis timeout) {
    return get_entry(&QueueConsumer::try_take, deadline_in(timeout));
}

asio::awaitable<QueueClaim> QueueConsumer::claim() { return value_of(get_entry(&QueueConsumer::try_claim, kNever)); }

asio::awaitable<std::optional<QueueClaim>> QueueConsumer::claim_for(client::Millis timeout) {
    return get_entry(&QueueConsumer::try_claim, deadline_in(timeout));
}

void QueueConsumer::prepare_finder(bool claims) {
    if (finder_ && finder_->layout().has_claims() == claims) return;
    const auto make = options_.form == QueueForm::kPlain ? make_queue_cursor : make_queue_mirror;
    finder_ = make(client_, {.form = options_.form,
                             .path = path_,
                             .lock_path = claims ? options_.lock_path : "",
                             .line_path = line_path_of(path_, options_.form),
                             .acl = options_.acl});
}

template <class Got>
asio::awaitable<std::optional<Got>> QueueConsumer::get_entry(Attempt<Got> attempt, Deadline deadline) {
    prepare_finder(std::is_same_v<Got, QueueClaim>);
    const auto executor = co_await asio::this_coro::executor;
    PlaceInLine place(client_, executor, finder_->layout().line_path);
    for (bool lost = false;; lost = true) {
        const auto entry = co_await unless_unreachable(client_, deadline, wait_for_entry(place, deadline, lost));
        if (!entry) co_return std::nullopt;
        auto trying = (this->*attempt)(*entry, place.departure());
        auto got = co_await std::move(trying);
        if (!got) continue;
        finder_->got_entry();
        place.served();
        co_return got;
    }
}

/// Returns a free entry in this call's turn. `lost`: a rival was faster at the last one.
asio::awaitable<std::optional<FreeEntry>> QueueConsumer::wait_for_entry(PlaceInLine& place, Deadline deadline,
                                                                        bool lost) {
    if (lost) co_await line_up(place);
    StallDetector stall;
    bool woken = false;
    for (auto next_look = deadline;; next_look = stall.next_look(deadline)) {
        if (!place.has_turn()) {
            finder_->stand_back();
            co_await place.wait_for_turn(next_look, patience_among(clients_in_line_));
        }
        auto sight = co_await finder_->look(deadline);
        if (sight.clients_in_line > 0) clients_in_line_ = sight.clients_in_line;
        if (!sight.entry && has_passed(deadline)) co_return std::nullopt;
        stall.note(sight, place.has_turn());
        if (sight.clients_in_line > 0 || (woken && sight.outrun)) {
            const bool lined_up = co_await line_up(place);
            if (lined_up) continue;
        }
        if (place.has_turn()) {
            if (sight.entry) co_return std::move(sight.entry);
            co_await finder_->wait(deadline);
            woken = true;
        } else if (stall.is_stalled()) {
            co_await place.overtake();
            co_return std::move(sight.entry);
        }
    }
}

asio::awaitable<bool> QueueConsumer::line_up(PlaceInLine& place) {
    if (line_refused_ || !place.can_line_up()) co_return false;
    const auto error = co_await place.line_up(options_.acl);
    line_refused_ = error == Errc::kNoAuth || error == LockErrc::kOpenPath;
    co_return !error;
}

asio::awaitable<std::optional<Messages>> QueueConsumer::try_take(const FreeEntry& entry, client::Multi also) {
    const auto path = child_of(path_, entry.name);
    also.remove(path, entry.stat.version).if_czxid(entry.stat.czxid);
    for (;;) {
        const auto [error, results] = co_await client_.multi(also, {}, as_value);
        if (!error) co_return decode_messages(entry.data);
        if (error == Errc::kNoNode || error == Errc::kBadVersion) co_return std::nullopt;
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

asio::awaitable<std::optional<QueueClaim>> QueueConsumer::try_claim(const FreeEntry& entry, client::Multi also) {
    auto path = child_of(path_, entry.name);
    also.check(path, entry.stat.version);
    auto lock = co_await QueueLock::acquire(client_, options_.lock_path, entry.name, options_.acl, std::move(also));
    if (!lock) co_return std::nullopt;
    co_return QueueClaim(client_, std::move(path), entry.stat.czxid, decode_messages(entry.data), *std::move(lock));
}

// --- claim ---

QueueClaim::QueueClaim(const client::Handle& client, std::string entry_path, Zxid czxid, Messages messages,
                       QueueLock lock)
    : client_(client),
      entry_path_(std::move(entry_path)),
      czxid_(czxid),
      messages_(std::move(messages)),
      lock_(std::move(lock)) {}

asio::awaitable<bool> QueueClaim::done() {
    client::Multi multi;
    multi.remove(entry_path_).if_czxid(czxid_);  // a queue that is created anew uses the same names again
    lock_.add_removal(multi);
    for (;;) {
        const auto session = client_.session_id();
        const auto [error, results] = co_await client_.multi(multi, {}, as_value);
        if (!error) break;
        if (error == Errc::kNoNode || error == Errc::kBadVersion) {
            co_await lock_.remove();
            co_return false;
        }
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
