// A watch: an object with a bounded queue of events, which the program awaits one by one.
//
//     auto watch = co_await client.watch("/services", /*recursive=*/true);
//     for (;;) { auto event = co_await watch.next(); ... }
//
// Order     Events arrive in the session's order. An event is in the queue before any operation completes whose result
//           shows the change. Changes of the connection's state are events in the same queue.
// Bounds    The queue holds `capacity` events. When another one arrives, it and all queued events are dropped, and one
//           kLagged event takes their place: read the watched nodes again. (A new kState event is kept.)
// Use       Closing or destroying a Watch also removes its watches from the server. It may outlive its client.
// Threads   Thread-safe, like its Client. Only one next() may wait at a time.
//
// zabd replays the events that persistent watches missed while the connection was down (docs/compatibility.md).
// ZooKeeper does not: there, read the watched nodes again after a kState event with kConnected. One-shot watches are
// set again on the new connection, and fire for changes that they missed.
#pragma once

#include "client/types.hpp"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/system/error_code.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace zabd::client {

class Engine;
class EventQueue;

inline constexpr std::size_t kWatchCapacity = 1024;  // events

class Watch {
public:
    using executor_type = boost::asio::any_io_executor;
    using Signature = void(boost::system::error_code, Event);

    Watch() = default;  // not open: next() may only be called on a watch that a Client made
    Watch(Watch&&) noexcept;
    Watch& operator=(Watch&&) noexcept;
    ~Watch();

    /// Waits for the next event. Only one call may wait at a time. Fails with kWatchClosed after close(), and with
    /// kClosed once the client is closed and the queue is empty. A cancelled call removes no event from the queue.
    template <boost::asio::completion_token_for<Signature> Token = boost::asio::use_awaitable_t<>>
    auto next(Token&& token = {}) {
        return boost::asio::async_initiate<Token, Signature>(
            [queue = queue_](auto handler) { start_next(queue, Handler(std::move(handler))); }, token);
    }
    /// Takes the next event from the queue, without waiting; nullopt if the queue is empty.
    std::optional<Event> poll();

    [[nodiscard]] bool open() const;
    void close();
    [[nodiscard]] executor_type get_executor() const;

private:
    friend class Handle;
    friend class RequestMaker;
    using Handler = boost::asio::any_completion_handler<Signature>;

    explicit Watch(std::shared_ptr<EventQueue> queue);
    static void start_next(const std::shared_ptr<EventQueue>& queue, Handler handler);

    std::shared_ptr<EventQueue> queue_;
};

/// Waits for the next event of a watch, with a deadline.
/// nullopt if the deadline passes first; no event is lost then. time_point::max(): no deadline.
boost::asio::awaitable<std::optional<Event>> next_until(Watch& watch, std::chrono::steady_clock::time_point deadline);

}  // namespace zabd::client
