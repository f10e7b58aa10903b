// Follows who leads an election or holds a lock, without taking part.
//
//     LeaderWatch watch(client, "/service/leader");
//     for (;;) {
//         if (const auto leader = co_await watch.next()) send_requests_to(leader->identifier);
//     }
//
// Format    Any queue of contenders (contenders.hpp). `path` need not exist, and nothing is written.
// Rules     The first next() returns the current leader, and each further call waits for another one, or for a new
//           identifier. It may skip states in between, but never misses the last. A leader that has died counts until
//           its session expires.
// Errors    As for config_watch.hpp.
// Use       It may outlive the client; next() then fails with kClosed. Only one next() at a time.
#pragma once

#include "client/client.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <utility>

namespace zabd::recipes {

struct Leader {
    std::string identifier;  // see LockOptions
    Zxid token{};            // the fencing token of its grant
};

class LeaderWatch {
public:
    LeaderWatch(const client::Handle& client, std::string path) : client_(client), path_(std::move(path)) {}

    /// nullopt: there is no candidate.
    boost::asio::awaitable<std::optional<Leader>> next();

private:
    boost::asio::awaitable<std::optional<Leader>> read(client::Watch& watch);

    client::Handle client_;
    std::string path_;
    std::optional<Leader> last_;  // the last result; its token is 0 if there was no leader
};

}  // namespace zabd::recipes
