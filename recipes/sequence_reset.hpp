// Recovery for one sequential create that zabd refuses with kBadArguments, because the parent's counter is exhausted.
//
// Rules     Once the parent is empty, it is created anew by recreate_node(). Fencing tokens are zxids, and keep
//           rising.
// Errors    kBadArguments if a child is not ephemeral, and so may stay for good.
#pragma once

#include "client/client.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/awaitable.hpp>

#include <string>
#include <utility>

namespace zabd::recipes {

class SequenceReset {
public:
    SequenceReset(const client::Handle& client, std::string parent, AwaitEvent next = next_until)
        : client_(client), parent_(std::move(parent)), next_(std::move(next)) {}

    /// True: try the create again. False: the parent still had children at the deadline.
    boost::asio::awaitable<bool> after_refusal(Deadline deadline);

private:
    client::Handle client_;
    std::string parent_;
    AwaitEvent next_;
    Zxid czxid_seen_;  // of the parent, before the last attempt
};

}  // namespace zabd::recipes
