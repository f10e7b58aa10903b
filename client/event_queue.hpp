// The queue behind a Watch: its pending events, or the handler that waits for the next one.
#pragma once

#include "client/watch.hpp"
#include "client/watch_registry.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace zabd::client {

/// Thread-safe, except for the functions that only the engine calls.
class EventQueue final : public EventSink, public std::enable_shared_from_this<EventQueue> {
public:
    using Handler = boost::asio::any_completion_handler<Watch::Signature>;

    EventQueue(std::weak_ptr<Engine> engine, boost::asio::any_io_executor executor, std::size_t capacity)
        : engine_(std::move(engine)), executor_(std::move(executor)), capacity_(capacity) {}

    std::optional<Event> poll();
    void wait(Handler handler);
    /// Called when the Watch is closed or destroyed.
    void close();
    [[nodiscard]] bool closed() const;
    [[nodiscard]] const boost::asio::any_io_executor& executor() const { return executor_; }

    // Called by the engine only:
    void on_event(const Event& event) override;
    /// Returns the waiting handler, to be destroyed without a call, because the executor no longer runs.
    [[nodiscard]] Handler take_waiter();

private:
    /// Queues resume() on the handler's executor. The event stays in the queue until then, so that a wait which is
    /// cancelled in the meantime removes none.
    void resume_later(std::unique_lock<std::mutex> lock);
    void resume();
    /// Completes the waiting handler, if there is one, with this error.
    void finish(std::unique_lock<std::mutex> lock, boost::system::error_code error);
    /// Why no event can arrive any more; no error if one can.
    [[nodiscard]] boost::system::error_code end_reason() const;

    const std::weak_ptr<Engine> engine_;
    const boost::asio::any_io_executor executor_;
    const std::size_t capacity_;

    mutable std::mutex mutex_;  // protects all members below
    std::deque<Event> events_;
    Handler waiter_;
    std::uint64_t waits_ = 0;  // number of waits so far, which identifies the current one
    bool closed_ = false;
};

}  // namespace zabd::client
