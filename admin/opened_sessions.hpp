// Limits the sessions that this process opens for HTTP callers. They hold no connection, so no other limit counts them.
//
// Bounds    maxClientCnxns for one address. In all, one for each 32 KiB of the memory for tree and sessions, and at
//           least 1000. Sessions that are being opened at the same time may exceed the latter.
// Threads   Used on the admin thread only.
#pragma once

#include "base/ids.hpp"
#include "config/config.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::admin {

class OpenedSessions {
public:
    /// `queries` must outlive the object.
    OpenedSessions(const config::Config& config, server::Queries& queries);

    /// Throws RequestFailed at a limit.
    boost::asio::awaitable<void> require_room(std::string address);
    void add(SessionId id, std::string address) { opened_.emplace(std::move(address), id); }

private:
    using Entry = std::pair<std::string, SessionId>;
    [[nodiscard]] bool is_full(const std::string& address) const;
    /// Looks at up to `count` entries after `from`. Returns the last of them, or an empty one at the end.
    boost::asio::awaitable<Entry> forget_ended(Entry from, std::size_t count);

    server::Queries& queries_;
    std::size_t address_max_;  // 0: no limit
    std::size_t total_max_;
    std::set<Entry> opened_;  // some may have ended
    Entry swept_;             // each new session continues a sweep over all
};

}  // namespace zabd::admin
