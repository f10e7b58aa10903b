// The answers to dump, wchc, wchp, cons and stat, which may have millions of lines. They are made in slices, between the
// core's other work, only as fast as their clients read them, and only while the send buffers have room.
//
// Content   what exists while all slices are made is listed once. What comes or goes meanwhile may be listed or not.
// Threads   the core thread only.
#pragma once

#include "core/core.hpp"
#include "net/connection.hpp"
#include "server/config/config.hpp"
#include "server/core_driver.hpp"
#include "server/queries.hpp"

#include <boost/asio/steady_timer.hpp>

#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::server {

/// Appends the next slice of an answer. False: that was the last one.
using Listing = std::function<bool(const core::Inspector& core, std::string& text)>;
/// Empty: the word has a short answer.
[[nodiscard]] Listing listing_for(std::string_view word, ConnectionId asker, const QueryContext& server,
                                  const Config& config);

class Listings {
public:
    /// The references outlive this.
    Listings(boost::asio::io_context& io, CoreDriver& core, net::ClientServer& server)
        : core_(core), server_(server), timer_(io) {}

    /// Sends the whole answer, and then closes the connection.
    void add(ConnectionId connection, Listing listing);

private:
    void schedule_slice(milliseconds pause);
    void send_slice();

    CoreDriver& core_;
    net::ClientServer& server_;
    boost::asio::steady_timer timer_;
    std::deque<std::pair<ConnectionId, Listing>> open_;  // they take turns
};

}  // namespace zabd::server
