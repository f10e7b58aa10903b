// Cancellation is a std::stop_source, which unless_stopped() connects with Asio's cancellation.
#include "recipes/simple/owned.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>

#include <condition_variable>
#include <mutex>

namespace zabd::simple {

namespace asio = boost::asio;

Cancellation::Cancellation() : impl_(std::make_shared<Impl>()) {}

void Cancellation::cancel() { impl_->request_stop(); }

bool Cancellation::cancelled() const { return impl_->stop_requested(); }

bool Cancellation::sleep(Millis time) const {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    return !std::condition_variable_any().wait_for(lock, impl_->get_token(), clamped(time),
                                                   [this] { return cancelled(); });
}

asio::awaitable<void> unless_stopped(const client::ClientThread& thread, std::stop_token stop,
                                     asio::awaitable<void> work) {
    if (stop.stop_requested()) co_return;
    const auto executor = co_await asio::this_coro::executor;
    const auto signal = std::make_shared<asio::cancellation_signal>();
    const auto emit = [weak = std::weak_ptr(signal)] {
        if (const auto waiting = weak.lock()) waiting->emit(asio::cancellation_type::terminal);
    };
    const std::stop_callback<std::function<void()>> forward(stop, [&] {
        if (!thread.inherited()) asio::post(executor, emit);
    });
    try {
        co_await asio::co_spawn(executor, std::move(work),
                                asio::bind_cancellation_slot(signal->slot(), asio::use_awaitable));
    } catch (const boost::system::system_error&) {
        if (!stop.stop_requested()) throw;
    }
}

}  // namespace zabd::simple
