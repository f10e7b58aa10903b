// Finds the first entry of a queue that is due and not claimed, without listing the queue for each entry.
//
// Effects   Reads and watches. It creates only the queue's path and the lock path, if it may.
// Use       One call at a time. After a cancelled or failed call, the next one goes on correctly.
// Source    queue_cursor.cpp for plain queues, and queue_mirror.cpp for the other forms.
#pragma once

#include "client/client.hpp"
#include "recipes/queue_entries.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace zabd::recipes {

struct QueueLayout {
    QueueForm form{};
    std::string path;
    std::string lock_path;  // empty: the consumer takes entries, and claims none
    std::string line_path;  // see queue_line.hpp
    client::AclList acl;

    [[nodiscard]] bool has_claims() const { return !lock_path.empty(); }
};

struct FreeEntry {
    std::string name;
    std::string data;
    client::Stat stat{};
};

struct QueueSight {
    std::optional<FreeEntry> entry{};
    std::size_t clients_in_line = 0;  // 0 also if it was not read
    bool has_enough = false;          // a free entry for each of those
    bool outrun = false;              // since the last look, a rival has got an entry
};

class EntryFinder {
public:
    virtual ~EntryFinder() = default;

    /// The deadline is that of retry_in_new_session().
    virtual boost::asio::awaitable<QueueSight> look(Deadline deadline) = 0;
    /// After a look without an entry: returns when the next one may find an entry, and at the deadline.
    virtual boost::asio::awaitable<void> wait(Deadline deadline) = 0;
    /// The consumer has got the entry of the last look.
    virtual void got_entry() = 0;
    /// It is another consumer's turn to wait for entries.
    virtual void stand_back() = 0;

    [[nodiscard]] const QueueLayout& layout() const { return layout_; }

protected:
    EntryFinder(const client::Handle& client, QueueLayout layout) : client_(client), layout_(std::move(layout)) {}

    [[nodiscard]] const client::Handle& client() const { return client_; }
    /// A persistent watch of all entries and claims.
    boost::asio::awaitable<client::Watch> watch_queue(std::size_t capacity, Deadline deadline);
    /// Creates `path` if it is missing. If that is forbidden, it has no children until a producer creates it.
    boost::asio::awaitable<client::Children> list_below(std::string path, Deadline deadline);
    boost::asio::awaitable<std::vector<client::MultiReadResult>> read(client::MultiRead reads, Deadline deadline);

private:
    client::Handle client_;
    QueueLayout layout_;
};

[[nodiscard]] std::unique_ptr<EntryFinder> make_queue_cursor(const client::Handle& client, QueueLayout layout);
[[nodiscard]] std::unique_ptr<EntryFinder> make_queue_mirror(const client::Handle& client, QueueLayout layout);

}  // namespace zabd::recipes
