// The line in which the consumers of a queue take turns, so that only one at a time looks for an entry.
//
// Format    An ephemeral node for each waiting client, which is a contender of a lock at the line's path. The consumers
//           of one client share that node, and take turns in memory.
// Rules     The line only saves work. An entry goes to the consumer whose transaction succeeds, in line or not. So a
//           client lines up only after it has met a rival, may overtake, and does without the line after any error.
// Bounds    The transaction that gets an entry also deletes the node. So a turn costs one transaction more.
// Threads   Not thread-safe: use it on the client's executor.
#pragma once

#include "client/client.hpp"
#include "recipes/rivals.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <list>
#include <memory>
#include <string>

namespace zabd::recipes {

/// The place of one call. After the client's last call the node lingers, so that short time limits keep their place.
class PlaceInLine {
public:
    PlaceInLine(const client::Handle& client, const boost::asio::any_io_executor& executor, std::string path);
    PlaceInLine(const PlaceInLine&) = delete;
    PlaceInLine& operator=(const PlaceInLine&) = delete;
    ~PlaceInLine();

    /// Without a node, only earlier calls of the same client can be ahead.
    [[nodiscard]] bool has_turn() const;
    /// Returns with the turn, at `until`, or after it has waited behind other clients for `patience`.
    boost::asio::awaitable<void> wait_for_turn(Deadline until, Duration patience);

    [[nodiscard]] bool can_line_up() const;
    /// Creates the client's node, at the end of the line. Returns why that has failed.
    boost::asio::awaitable<boost::system::error_code> line_up(client::AclList acl);
    /// Deletes the nodes ahead, because the first one does nothing. Clients that are alive line up again.
    boost::asio::awaitable<void> overtake();

    /// The operations to add to the transaction that gets an entry. Call served() if that succeeds.
    [[nodiscard]] client::Multi departure();
    void served();

private:
    struct Line;

    [[nodiscard]] bool leads_client() const;
    [[nodiscard]] bool has_node() const;
    boost::asio::awaitable<void> wait_for_other_clients(Deadline until);
    boost::asio::awaitable<void> create_node(client::AclList acl);
    boost::asio::awaitable<void> remove_nodes_ahead();

    client::Handle client_;
    std::string path_;
    boost::asio::steady_timer wake_;
    std::shared_ptr<Line> line_;
    std::list<PlaceInLine*>::iterator position_;
    bool departs_ = false;
    bool failed_ = false;  // this call does without the line
};

}  // namespace zabd::recipes
