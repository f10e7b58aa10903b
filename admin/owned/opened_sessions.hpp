// Limits the sessions that this process opens for HTTP callers. They hold no connection, so no other limit counts them.
//
// Use       reserve() a place, open the session, and add() it. A place that is not added is free again.
// Bounds    maxClientCnxns for one address. In all, one for each 32 KiB of the memory for tree and sessions, and at
//           least 1000. Both include the sessions that are being opened.
// Threads   Used on the admin thread only.
#pragma once

#include "base/ids.hpp"
#include "config/config.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace zabd::admin {

class OpenedSessions {
public:
    using Place = std::shared_ptr<const void>;

    /// `queries` must outlive the object.
    OpenedSessions(const config::Config& config, server::Queries& queries);

    /// Throws RequestFailed at a limit.
    [[nodiscard]] boost::asio::awaitable<Place> reserve(std::string address);
    void add(SessionId id, std::string address, Place place) {
        opened_.emplace(Entry(std::move(address), id), std::move(place));
    }

private:
    using Entry = std::pair<std::string, SessionId>;
    struct Counts {
        std::map<std::string, std::size_t> by_address;
        std::size_t total = 0;
    };

    [[nodiscard]] bool is_full(const std::string& address) const;
    /// Forgets the ended sessions of the address; if that is empty, of all. Concurrent callers share the work.
    boost::asio::awaitable<void> sweep_at_limit(std::string address);
    /// Looks at up to `count` entries after `from`. Returns the last of them, or an empty one at the end.
    boost::asio::awaitable<Entry> forget_ended(Entry from, std::size_t count);

    server::Queries& queries_;
    std::size_t address_max_;  // 0: no limit
    std::size_t total_max_;
    std::shared_ptr<Counts> counts_ = std::make_shared<Counts>();  // of places, which may outlive this object
    std::map<Entry, Place> opened_;                                // some may have ended
    Entry swept_;                                                  // new sessions continue a sweep over all
    std::size_t requests_ = 0;
    std::map<std::string, boost::asio::steady_timer> sweeps_;  // that run; the timer is cancelled at the end
};

}  // namespace zabd::admin
