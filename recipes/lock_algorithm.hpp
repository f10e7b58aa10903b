// The algorithm of lock_queue.hpp, which the server's HTTP endpoint runs too. The caller supplies the functions that
// write the contender's nodes and that wait. So `client` need not have the contender's session, but must see its
// writes.
#pragma once

#include "recipes/lock_queue.hpp"
#include "recipes/waiting.hpp"
#include "wire/contenders.hpp"

#include <functional>
#include <string>
#include <vector>

namespace zabd::recipes {

/// The contenders among these children of `path`, or among all, in the order of the queue.
boost::asio::awaitable<std::vector<wire::Contender>> in_queue_order(client::Handle client, std::string path,
                                                                    std::vector<std::string> names);
boost::asio::awaitable<std::vector<wire::Contender>> read_contenders(client::Handle client, std::string path);

enum class Ancestors : std::uint8_t { kAsInOptions, kDisposable };

/// Calls `create` until it succeeds. If that throws because `path` is missing or its sequence counter is exhausted,
/// creates `path` anew. False: `wait` timed out before the counter could be reset. Throws kOpenPath.
using CreateContender = std::function<boost::asio::awaitable<void>()>;
boost::asio::awaitable<bool> enter_queue(client::Handle client, std::string path, LockOptions options,
                                         Deadline deadline, CreateContender create, AwaitDeletion wait,
                                         Ancestors ancestors = Ancestors::kAsInOptions);

/// The contender's position when the queue was last read. The path of a node that does not exist is empty.
struct QueuePlace {
    enum class State : std::uint8_t { kFirst, kBehind, kGone, kMixed } state = State::kGone;
    std::string twin{};
    std::string holder{};
    std::string blocker{};  // the node that the contender waits for
};

/// Waits until the contender `node` holds the lock, or cannot get it. kBehind: `wait` timed out. The node stays.
using ReplaceTwin = std::function<boost::asio::awaitable<void>(std::string former, std::string twin)>;
boost::asio::awaitable<QueuePlace> await_turn(client::Handle client, std::string node, Deadline deadline,
                                              ReplaceTwin replace, AwaitDeletion wait);

/// See OwnNode::replace_twin().
boost::asio::awaitable<void> replace_twin(client::Handle owner, std::string former, std::string twin, std::string data,
                                          client::AclList acl);

}  // namespace zabd::recipes
