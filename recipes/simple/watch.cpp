#include "recipes/simple/watch.hpp"

#include "recipes/attempts.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/co_spawn.hpp>

#include <mutex>

namespace zabd::simple {

namespace asio = boost::asio;

/// A watch at work. In turn, it fetches a value on the client's thread, and calls back on a thread of the pool. So the
/// source is never more than one value ahead. The running step keeps it alive.
class Subscription : public std::enable_shared_from_this<Subscription> {
public:
    Subscription(Origin origin, const std::string& path, Delivery delivery)
        : origin_(std::move(origin)),
          name_("the watch of " + path),
          fetch_(std::move(delivery.fetch)),
          priority_(delivery.priority),
          callbacks_(std::make_shared<Delivery::Callbacks>(std::move(delivery.callbacks))) {}

    void fetch() {
        origin_.thread->post([this, self = shared_from_this()] {
            if (!origin_.thread->is_current()) return submit(outer_error(client::Errc::kClosed, name_));
            asio::co_spawn(origin_.handle.get_executor(),
                           unless_stopped(*origin_.thread, stop_.get_token(), await_value()),
                           [self](const std::exception_ptr& thrown) { self->handle_fetched(thrown); });
        });
    }

    /// Waits for a callback that runs on another thread, and destroys the callbacks.
    void stop() {
        if (origin_.thread->inherited()) {  // its mutex may be locked for ever
            client::immortal<std::shared_ptr<Subscription>>(shared_from_this());
            return;
        }
        stop_.request_stop();
        if (origin_.thread->is_current()) return;  // it has called exit(), and a callback may be waiting for it
        const std::scoped_lock lock(calling_);
        callbacks_.reset();
    }

private:
    asio::awaitable<void> await_value() {
        if (failing_) {
            auto states = origin_.handle.make_watch();  // so that the pause ends with the client
            co_await recipes::wait_until_stale(states, recipes::deadline_in(backoff_.next()));
        }
        co_await fetch_.value()();
    }

    void handle_fetched(const std::exception_ptr& thrown) {
        if (stop_.stop_requested()) return;
        failing_ = thrown != nullptr;
        try {
            if (thrown) std::rethrow_exception(thrown);
            backoff_.reset();
            submit(std::nullopt);
        } catch (const boost::system::system_error& failure) {
            submit(outer_error(failure.code(), failure.what()));
        }
    }

    void submit(std::optional<Error> error) {
        origin_.callbacks->submit([self = shared_from_this(), error = std::move(error)] { self->deliver(error); },
                                  priority_);
    }

    void deliver(const std::optional<Error>& error) {
        const std::scoped_lock lock(calling_);
        if (stop_.stop_requested()) return;
        const auto callbacks = callbacks_;  // a callback may destroy its own Watch
        if (!error) {
            reported_ = false;
            call(callbacks->call);
        } else if (ends_watch(*error)) {
            if (is_shut_out(*error)) call([&] { throw Error(*error); });
            if (callbacks->ended) call(callbacks->ended);
            return callbacks_.reset();
        } else if (!error->is_retryable() && !std::exchange(reported_, true)) {
            call([&] { throw Error(*error); });
        }
        fetch();
    }

    void call(const std::function<void()>& callback) const {
        try {
            callback();
        } catch (const Error& error) {
            if (error.code() != Errc::kClosed) report();  // no callback can avoid that one when the program ends
        } catch (...) {
            report();
        }
    }

    void report() const { client::report_callback_error(origin_.on_callback_error, name_); }

    static bool is_shut_out(const Error& error) {
        return client::is_auth_failure(static_cast<client::Errc>(error.code()));
    }

    static bool ends_watch(const Error& error) {
        const auto code = static_cast<client::Errc>(error.code());
        return code == client::Errc::kClosed || code == client::Errc::kWatchClosed || is_shut_out(error);
    }

    Origin origin_;
    std::string name_;
    client::OnClientThread<Delivery::Fetch> fetch_;
    CallbackPool::Priority priority_;
    std::stop_source stop_;

    // On the client's thread:
    recipes::Backoff backoff_;
    bool failing_ = false;

    std::recursive_mutex calling_;  // held during a callback; protects what follows
    std::shared_ptr<Delivery::Callbacks> callbacks_;
    bool reported_ = false;  // the error that keeps the source from reading
};

struct Watch::Impl {
    explicit Impl(std::shared_ptr<Subscription> started) : subscription(std::move(started)) {}
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    // It throws only when memory is exhausted, and then the process may end.
    ~Impl() { subscription->stop(); }  // NOLINT(bugprone-exception-escape)

    std::shared_ptr<Subscription> subscription;
};

Watch::Watch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

Watch Access::watch(std::shared_ptr<Subscription> subscription) {
    return Watch(std::make_unique<Watch::Impl>(std::move(subscription)));
}

Watch start_watch(const Origin& origin, const std::string& path, Delivery delivery) {
    translated([&] { origin.thread->refuse_forked_child(); });
    origin.callbacks->start();
    auto subscription = std::make_shared<Subscription>(origin, path, std::move(delivery));
    subscription->fetch();
    return Access::watch(std::move(subscription));
}

Watch start_with_current(const Origin& origin, const std::string& path, Delivery delivery) {
    translated([&] { delivery.fetch.run([](const Delivery::Fetch& fetch) { return fetch(); }); });
    delivery.callbacks.call();
    return start_watch(origin, path, std::move(delivery));
}

}  // namespace zabd::simple
