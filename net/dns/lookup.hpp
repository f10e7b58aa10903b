// Resolves host names, for servers and clients alike.
//
// Threads   The system's resolver blocks and cannot be cancelled, so each name is queried on a detached thread with
//           signals blocked. Concurrent lookups of one name share a query. Callers poll, because that thread may
//           outlive their event loop. Any thread may create lookups.
// Bounds    The cache holds the 1024 most recently used names. See also limit_queries().
//
// - Every lookup sends a new query. If the query fails, or has run for a quarter of the timeout or 250 ms, the lookup
//   returns the last good answer that this process has cached. A late answer is cached for the next lookup.
// - A forked child keeps the answers. Lookups that it has inherited time out.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <boost/system/error_code.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::dns {

using Addresses = std::vector<boost::asio::ip::address>;

struct Answer {
    Addresses addresses{};              // in the resolver's order, each once. With an error: the last good ones, if any
    boost::system::error_code error{};  // timed_out: the query still runs
    bool withdrawn = false;             // since the last good answer, the resolver has said that there is no such name

    /// Describes `error`.
    [[nodiscard]] std::string message() const;
};

struct Query;

class Lookup {
public:
    Lookup(std::string host, std::chrono::milliseconds timeout);

    /// nullopt: call again after pause(). The first call starts the query; a numeric address needs none.
    [[nodiscard]] std::optional<Answer> poll();
    [[nodiscard]] std::chrono::nanoseconds pause() const;
    /// Blocks until poll() has an answer.
    [[nodiscard]] Answer wait();

private:
    std::string host_;
    std::chrono::milliseconds timeout_;
    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::shared_ptr<const Query> query_;
};

/// Reads only the cache. Empty if the name has not resolved yet.
[[nodiscard]] Addresses last_good_answer(const std::string& name);
/// Limits the concurrent queries of this process (default: 256). Further lookups wait, within their timeouts.
void limit_queries(std::size_t count);

}  // namespace zabd::dns
