// The algorithm of lock_queue.hpp, which the server's HTTP endpoint runs too. The caller supplies the functions that
// write the contender's nodes and that wait. So `client` need not have the contender's session, but must see its
// writes.
#pragma once

#include "recipes/lock_queue.hpp"
#include "recipes/waiting.hpp"
#include "wire/contender_queue.hpp"

#include <functional>
#include <string>
#include <vector>

namespace zabd::recipes {

/// The queue of these children of `path`.
boost::asio::awaitable<wire::ContenderQueue> queue_of(client::Handle client, std::string path,
                                                      std::vector<std::string> names);
/// The place of the child `name` now. With an empty name, only the holder. A zabd server answers that itself
/// (wire/place_request.hpp), and any other lists the queue.
boost::asio::awaitable<wire::Place> read_place(client::Handle client, std::string path, std::string name,
                                               client::ReadOptions options = {});

enum class Ancestors : std::uint8_t { kAsInOptions, kDisposable };

/// Calls `create` until it succeeds. If that throws because `path` is missing or its sequence counter is exhausted,
/// creates `path` anew. False: `next` timed out before the counter could be reset. Throws kOpenPath.
using CreateContender = std::function<boost::asio::awaitable<void>()>;
boost::asio::awaitable<bool> enter_queue(client::Handle client, std::string path, LockOptions options,
                                         Deadline deadline, CreateContender create, AwaitEvent next,
                                         Ancestors ancestors = Ancestors::kAsInOptions);

/// Waits until nothing blocks the contender or lease `node`, or it cannot be granted. The node stays. If `next` times
/// out, the result is the place that it had when it began to wait.
///
/// Until its twin is replaced, kazoo mistakes it for the holder, and its non-blocking acquire fails. So that not both
/// fail, our contender then waits 200 ms, whatever the deadline.
using ReplaceTwin = std::function<boost::asio::awaitable<void>(std::string former, std::string twin)>;
boost::asio::awaitable<wire::Place> await_turn(client::Handle client, std::string node, Deadline deadline,
                                               ReplaceTwin replace = {}, AwaitEvent next = next_until);

/// The path of a node that a Place names. Empty if the name is.
[[nodiscard]] std::string path_in_queue(std::string_view path, std::string_view name);

/// See OwnNode::replace_twin().
boost::asio::awaitable<void> replace_twin(client::Handle owner, std::string former, std::string twin, std::string data,
                                          client::AclList acl);

}  // namespace zabd::recipes
