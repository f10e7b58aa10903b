#include "client/event_queue.hpp"

#include "base/assert.hpp"
#include "client/completion.hpp"
#include "client/engine.hpp"
#include "client/error.hpp"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/system/system_error.hpp>

#include <utility>

namespace zabd::client {

namespace asio = boost::asio;

void EventQueue::on_event(const Event& event) {
    std::unique_lock lock(mutex_);
    if (closed_) return;
    const bool full = events_.size() >= capacity_;
    if (full) {
        events_.clear();
        events_.push_back({.type = EventType::kLagged, .state = event.state});
    }
    if (!full || event.type == EventType::kState) events_.push_back(event);
    if (waiter_) resume_later(std::move(lock));
}

std::optional<Event> EventQueue::poll() {
    const std::scoped_lock lock(mutex_);
    if (events_.empty()) return std::nullopt;
    auto event = std::move(events_.front());
    events_.pop_front();
    return event;
}

void EventQueue::resume_later(std::unique_lock<std::mutex> lock) {
    const auto executor = boost::asio::get_associated_executor(waiter_, executor_);
    const auto drop = [queue = weak_from_this(), wait = waits_] {
        const auto self = queue.lock();
        if (!self) return;
        std::unique_lock still(self->mutex_);
        if (self->waits_ != wait) return;
        Handler dropped;
        dropped.swap(self->waiter_);
        still.unlock();  // the handler's destructor may call this queue
    };
    lock.unlock();
    run_soon(executor, executor_, RunOrDrop([self = shared_from_this()] { self->resume(); }, drop));
}

void EventQueue::resume() {
    std::unique_lock lock(mutex_);
    if (!waiter_ || events_.empty()) return;
    Handler handler;
    handler.swap(waiter_);
    auto event = std::move(events_.front());
    events_.pop_front();
    lock.unlock();
    call(std::move(handler), {}, std::move(event));
}

void EventQueue::finish(std::unique_lock<std::mutex> lock, boost::system::error_code error) {
    if (!waiter_) return;
    Handler handler;
    handler.swap(waiter_);
    lock.unlock();
    complete(std::move(handler), executor_, error, Event{});
}

boost::system::error_code EventQueue::end_reason() const {
    const auto engine = engine_.lock();
    if (!engine) return make_error_code(Errc::kClosed);
    return engine->end_reason();
}

void EventQueue::wait(Handler handler) {
    const auto reason = end_reason();
    std::unique_lock lock(mutex_);
    const bool refused = closed_ || waiter_;
    if (refused || (reason && events_.empty())) {
        lock.unlock();
        return complete(std::move(handler), executor_,
                        refused ? boost::system::error_code(make_error_code(Errc::kWatchClosed)) : reason, Event{});
    }
    waiter_.swap(handler);  // an assignment recurses endlessly in Boost 1.81
    auto slot = boost::asio::get_associated_cancellation_slot(waiter_);
    if (slot.is_connected()) {
        slot.assign([queue = weak_from_this(), wait = waits_ + 1](boost::asio::cancellation_type) {
            const auto self = queue.lock();
            if (!self) return;
            std::unique_lock still(self->mutex_);
            if (self->waits_ == wait) self->finish(std::move(still), boost::asio::error::operation_aborted);
        });
    }
    ++waits_;
    if (!events_.empty()) resume_later(std::move(lock));
}

void EventQueue::close() {
    std::unique_lock lock(mutex_);
    if (std::exchange(closed_, true)) return;
    events_.clear();
    finish(std::move(lock), make_error_code(Errc::kWatchClosed));
    if (const auto engine = engine_.lock()) engine->drop(shared_from_this());
}

bool EventQueue::closed() const {
    const std::scoped_lock lock(mutex_);
    return closed_;
}

EventQueue::Handler EventQueue::take_waiter() {
    const std::scoped_lock lock(mutex_);
    Handler handler;
    handler.swap(waiter_);
    return handler;
}

// --- Watch: the handle -----------------------------------------------------------------------------------------------

Watch::Watch(std::shared_ptr<EventQueue> queue) : queue_(std::move(queue)) {}
Watch::Watch(Watch&&) noexcept = default;

// close() throws only when memory is exhausted, and then the process may end.
Watch& Watch::operator=(Watch&& other) noexcept {  // NOLINT(bugprone-exception-escape)
    close();
    queue_ = std::move(other.queue_);
    return *this;
}

Watch::~Watch() { close(); }  // NOLINT(bugprone-exception-escape)

bool Watch::open() const { return queue_ && !queue_->closed(); }

void Watch::close() {
    if (queue_) queue_->close();
}

std::optional<Event> Watch::poll() { return queue_ ? queue_->poll() : std::nullopt; }

Watch::executor_type Watch::get_executor() const { return queue_->executor(); }

void Watch::start_next(const std::shared_ptr<EventQueue>& queue, Handler handler) {
    ZABD_ASSERT(queue != nullptr);
    queue->wait(std::move(handler));
}

asio::awaitable<std::optional<Event>> next_until(Watch& watch, std::chrono::steady_clock::time_point deadline) {
    if (auto event = watch.poll()) co_return event;
    if (deadline == std::chrono::steady_clock::time_point::max()) co_return co_await watch.next();
    asio::steady_timer timer(co_await asio::this_coro::executor, deadline);
    auto first = asio::experimental::make_parallel_group(watch.next(asio::deferred), timer.async_wait(asio::deferred));
    auto [order, error, event, timer_error] =
        co_await first.async_wait(asio::experimental::wait_for_one(), asio::use_awaitable);
    if (!error) co_return std::move(event);  // even if the timer fired too: the event has left the queue
    if (!timer_error) co_return std::nullopt;
    throw boost::system::system_error(error);
}

}  // namespace zabd::client
