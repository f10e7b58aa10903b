// Queues: plain (first in, first out), by priority, and delayed (by the time when an entry is due). Any number of
// producers and consumers may use one queue.
//
//     QueueProducer orders(client, "/orders");
//     co_await orders.put("a pizza");
//
//     QueueConsumer kitchen(client, "/orders");
//     auto claim = co_await kitchen.claim();
//     cook(claim.messages());
//     co_await claim.done();                                  // without this, another consumer gets the entry
//
// Format    Each entry is a persistent sequential node below `path`. While an entry is claimed, there is an ephemeral
//           node of the same name below `lock_path` (queue_lock.hpp). Names and data are those of Curator's
//           DistributedQueue, DistributedPriorityQueue and DistributedDelayQueue with its lockPath (queue_entries.hpp).
//           An entry holds one or more messages, and one consumer gets all of them. kazoo's queues with `entry-` nodes
//           are not supported.
// Rules     All consumers of one queue must use take(), or all must use claim():
//             take()   At most once. The consumer reads the entry and deletes it with a version check; the client whose
//                      delete succeeds has the entry. The entry is lost if that process dies, or if the reply to the
//                      delete is lost with the connection (then take() throws).
//             claim()  At least once. The entry stays until QueueClaim::done(). If the consumer dies, its claim ends
//                      with its session, and another consumer gets the entry, possibly for the second time.
// Order     A single consumer gets the entries that it sees in the order of the queue's form. With several consumers, or
//           after a claim was given back, the order is only approximate. Any client that deletes entries counts as a
//           consumer. A delay queue compares due times with this machine's clock.
// Bounds    An entry costs the same number of requests and transactions, however long the queue is and however many
//           consumers it has. In a priority or delay queue, each consumer also gets an event for each changed node.
// Errors    Consumers continue after a lost connection. put() throws if its reply is lost
//           (see client::may_have_been_applied()), and never retries the request itself, because the entry's name
//           cannot carry an id by which the client could find the entry.
// Use       Producers, consumers and claims may outlive the client; their functions then fail with kClosed.
//
// - Consumers that have met a rival take turns (queue_line.hpp), at `path` + "-waiters". So a put wakes one of them. If
//   that one hangs, the others overtake it. Consumers that may not create nodes there race for each entry, as Curator's
//   do.
// - After 2^31 entries, put() fails with kBadArguments until the queue is empty (sequence_reset.hpp).
#pragma once

#include "client/client.hpp"
#include "recipes/queue_entries.hpp"
#include "recipes/queue_lock.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace zabd::recipes {

class QueueProducer {
public:
    QueueProducer(const client::Handle& client, std::string path, client::AclList acl = {})
        : client_(client), path_(std::move(path)), acl_(std::move(acl)) {}

    /// Puts an entry for consumers of QueueForm::kPlain. Returns the entry's name.
    boost::asio::awaitable<std::string> put(Messages messages);
    /// Puts an entry with one message. (An argument in braces is a list of Messages.)
    template <std::convertible_to<std::string> Message>
    boost::asio::awaitable<std::string> put(Message&& message) {
        return put(Messages(1, std::string(std::forward<Message>(message))));
    }
    /// Puts an entry for consumers of QueueForm::kPriority, which take entries with lower numbers first.
    boost::asio::awaitable<std::string> put_with_priority(Messages messages, std::int32_t priority);
    /// Puts an entry for consumers of QueueForm::kDelay, which do not take it before `due`.
    boost::asio::awaitable<std::string> put_delayed(Messages messages, std::chrono::system_clock::time_point due);

private:
    boost::asio::awaitable<std::string> put_entry(Messages messages, QueueForm form, std::int64_t rank);

    client::Handle client_;
    std::string path_;
    client::AclList acl_;
};

struct QueueOptions {
    QueueForm form = QueueForm::kPlain;
    std::string lock_path{};  // where claims have their nodes; empty: the queue's path with "-locks" appended
    client::AclList acl{};    // of the nodes that it creates; empty: the client's default
};

/// A claimed entry of a queue. No other consumer gets it until the claim is given back or its session expires. The
/// destructor gives the entry back, in the background.
///
/// done() deletes the entry and the claim in one transaction. It returns false if the claim had ended because its
/// session expired: another consumer may have got the entry, or may still get it. So it does if somebody has deleted the
/// entry, and on zabd also if a new entry has its name by now. If a reply is lost, the client finds
/// out what happened, so the caller gets no error if the connection comes back in time.
class QueueClaim {
public:
    QueueClaim(const client::Handle& client, std::string entry_path, Zxid czxid, Messages messages, QueueLock lock);

    [[nodiscard]] const Messages& messages() const { return messages_; }
    [[nodiscard]] const std::string& entry_path() const { return entry_path_; }

    /// Deletes the entry, because it is processed. False: the claim had ended before, see above.
    boost::asio::awaitable<bool> done();
    /// Ends the claim without deleting the entry, so that any consumer can claim it again.
    boost::asio::awaitable<void> give_back();

private:
    client::Handle client_;
    std::string entry_path_;
    Zxid czxid_;
    Messages messages_;
    QueueLock lock_;
};

class EntryFinder;
class PlaceInLine;
struct FreeEntry;

class QueueConsumer {
public:
    QueueConsumer(const client::Handle& client, std::string path, QueueOptions options = {});
    QueueConsumer(QueueConsumer&&) noexcept;
    QueueConsumer& operator=(QueueConsumer&&) noexcept;
    ~QueueConsumer();

    // Only one of these functions may run at a time.
    boost::asio::awaitable<Messages> take();
    /// nullopt: there was no entry within `timeout`. The timeout does not end the call while the queue has a free
    /// entry.
    boost::asio::awaitable<std::optional<Messages>> take_for(client::Millis timeout);
    boost::asio::awaitable<QueueClaim> claim();
    boost::asio::awaitable<std::optional<QueueClaim>> claim_for(client::Millis timeout);

private:
    using Deadline = std::chrono::steady_clock::time_point;
    template <class Got>
    using Attempt = boost::asio::awaitable<std::optional<Got>> (QueueConsumer::*)(const FreeEntry&, client::Multi also);

    template <class Got>
    boost::asio::awaitable<std::optional<Got>> get_entry(Attempt<Got> attempt, Deadline deadline);
    boost::asio::awaitable<std::optional<FreeEntry>> wait_for_entry(PlaceInLine& place, Deadline deadline, bool lost);
    boost::asio::awaitable<bool> line_up(PlaceInLine& place);
    boost::asio::awaitable<std::optional<Messages>> try_take(const FreeEntry& entry, client::Multi also);
    boost::asio::awaitable<std::optional<QueueClaim>> try_claim(const FreeEntry& entry, client::Multi also);
    void prepare_finder(bool claims);

    client::Handle client_;
    std::string path_;
    QueueOptions options_;
    std::unique_ptr<EntryFinder> finder_;  // from the first call on
    std::size_t clients_in_line_ = 0;      // when the line was last seen
    bool line_refused_ = false;
};

}  // namespace zabd::recipes
