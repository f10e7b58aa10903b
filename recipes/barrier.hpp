// A barrier: while its node exists, wait() blocks. When the node is removed, all waiting clients continue.
//
//     Barrier barrier(client, "/upgrade");
//     co_await barrier.set();                                 // the process that upgrades
//     ...
//     co_await barrier.remove();
//
//     co_await Barrier(client, "/upgrade").wait();            // all other processes, before each job
//
// Format    One persistent node at `path`, without data, as for Curator's DistributedBarrier and kazoo's Barrier.
// Rules     wait() returns when there is no node, or when the node that it first saw has been removed, even if the
//           barrier is set again at once. It does not miss a set() that returned before wait() was called.
// Errors    wait() continues after a lost connection, and then reads the node again. set() and remove() throw if their
//           reply is lost (see client::may_have_been_applied()). You may then call them again, if no other client
//           sets or removes the barrier.
// Use       A Barrier may outlive the client; its functions then fail with kClosed.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <string>
#include <utility>

namespace zabd::recipes {

class Barrier {
public:
    Barrier(const client::Handle& client, std::string path, client::AclList acl = {})
        : client_(client), path_(std::move(path)), acl_(std::move(acl)) {}

    /// Creates the barrier's node, and its parents if needed. False: the barrier was already set.
    boost::asio::awaitable<bool> set();
    /// Removes the barrier's node. False: the barrier was not set.
    boost::asio::awaitable<bool> remove();
    boost::asio::awaitable<void> wait();
    /// False: the barrier was still set after `timeout`.
    boost::asio::awaitable<bool> wait_for(client::Millis timeout);

private:
    boost::asio::awaitable<bool> wait_until(std::chrono::steady_clock::time_point deadline);

    client::Handle client_;
    std::string path_;
    client::AclList acl_;
};

}  // namespace zabd::recipes
