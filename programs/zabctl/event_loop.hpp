// The process's event loop. It has no thread of its own: code that waits for something runs the loop until then.
//
// The first SIGINT or SIGTERM cancels the running operation; a second one ends the process. If no operation is running,
// interrupted() returns the signal.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include <chrono>
#include <functional>
#include <utility>

namespace zabd::zabctl {

class EventLoop {
public:
    EventLoop();

    [[nodiscard]] boost::asio::io_context& io() { return io_; }
    /// Runs the operation to its end. Rethrows its exception.
    void complete(boost::asio::awaitable<void> operation);
    /// The same, but cancels the operation after `limit`.
    void complete_within(std::chrono::milliseconds limit, boost::asio::awaitable<void> operation);
    /// Handles events until `done()` is true.
    template <class Done>
    void run_until(Done done) {
        while (!done()) io_.run_one();
    }
    /// The signal that arrived while no operation was running; 0: none.
    [[nodiscard]] int interrupted() const { return interrupted_; }
    /// The same, and resets it.
    [[nodiscard]] int consume_interrupt() { return std::exchange(interrupted_, 0); }

private:
    void await_signal();

    boost::asio::io_context io_{1};
    boost::asio::signal_set signals_;
    boost::asio::cancellation_signal cancel_;
    bool running_ = false;    // complete() is running an operation
    bool cancelled_ = false;  // a signal has cancelled it
    int interrupted_ = 0;
};

}  // namespace zabd::zabctl
