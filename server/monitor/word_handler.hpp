// Dispatches four-letter words, and streams the long answers. four_letter_words.hpp formats the texts.
#pragma once

#include "config/config.hpp"
#include "core/core.hpp"
#include "net/client_server.hpp"
#include "server/feed/core_driver.hpp"
#include "server/feed/queries.hpp"

#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {

// The answers to dump, wchc, wchp, cons and stat, which may have millions of lines. They are made in slices, between
// the core's other work, only as fast as their clients read them, and only while the send buffers have free space.
//
// Rules     An entry that exists throughout is listed once. One that is added or removed meanwhile may be missing.
//           Paths in a tenant that does not admit the asking connection are left out.
// Threads   the core thread only.

/// Appends the next slice of an answer. False: that was the last one.
using Listing = std::function<bool(const core::Inspector& core, std::string& text)>;

class Listings {
public:
    /// The references outlive this.
    Listings(boost::asio::io_context& io, CoreDriver& core, net::ClientServer& server)
        : core_(core), server_(server), timer_(io) {}

    /// Sends the whole answer, and then closes the connection.
    void add(ConnectionId connection, Listing listing);

private:
    void schedule_slice(Millis pause);
    void send_slice();

    CoreDriver& core_;
    net::ClientServer& server_;
    boost::asio::steady_timer timer_;
    std::deque<std::pair<ConnectionId, Listing>> open_;  // served round-robin
};

class WordHandler {
public:
    using ResetStatistics = std::function<void(bool connections_only)>;
    /// All outlive this.
    WordHandler(const config::Config& config, const QueryContext& server, ResetStatistics reset);

    void set_admin_port(std::uint16_t port) { admin_port_ = port; }

    /// How many bytes to read after the word. nullopt: there is no such word.
    [[nodiscard]] std::optional<std::size_t> argument_bytes(std::string_view word) const;
    /// If this is not empty, it is the answer, and answer() must not be called.
    [[nodiscard]] Listing listing(ConnectionId asker, std::string_view word) const;
    /// Begins a check of the files, if one is due.
    [[nodiscard]] wire::HealthRecord health() const;
    [[nodiscard]] std::string answer_hlth(const wire::HealthRecord& record) const;
    /// `asker` marks its own connection in lists.
    [[nodiscard]] std::string answer(ConnectionId asker, std::string_view word, std::string_view argument);

private:
    const config::Config& config_;
    const QueryContext& server_;
    ResetStatistics reset_;
    std::uint16_t admin_port_ = 0;
    std::uint64_t trace_mask_;  // set by stmk, returned by gtmk; zabd has no traces
};

/// Holds the answers to hlth briefly while the files are checked. Otherwise the asker would have to connect again for
/// the result, which takes two or three round trips.
class HealthAnswers {
public:
    /// The references outlive this.
    HealthAnswers(boost::asio::io_context& io, WordHandler& words, net::ClientServer& server)
        : words_(words), server_(server), timer_(io) {}

    /// Sends the answer, and then closes the connection.
    void add(ConnectionId connection);

private:
    void send_when_checked(std::chrono::steady_clock::time_point deadline);

    WordHandler& words_;
    net::ClientServer& server_;
    boost::asio::steady_timer timer_;
    std::vector<ConnectionId> waiting_;  // the timer runs unless this is empty
};

}  // namespace zabd::server
