#include "recipes/simple/watch.hpp"

#include "recipes/attempts.hpp"

#include <thread>

namespace zabd::simple {
namespace {

bool ends_watch(const Error& error) {
    const auto code = static_cast<client::Errc>(error.code());
    return code == client::Errc::kClosed || code == client::Errc::kAuthFailed || code == client::Errc::kWatchClosed;
}

/// The loop of a watch's thread.
class WatchLoop {
public:
    WatchLoop(const Origin& origin, const std::string& path, Delivery delivery)
        : on_error_(origin.on_callback_error), name_("the watch of " + path), delivery_(std::move(delivery)) {}

    void operator()(const Cancellation& stop) const {
        while (fetch(stop)) call(delivery_.call);
        if (delivery_.ended && !stop.cancelled()) call(delivery_.ended);
    }

private:
    /// False: the watch is over.
    [[nodiscard]] bool fetch(const Cancellation& stop) const {
        bool reported = false;
        for (recipes::Backoff backoff;; stop.sleep(backoff.next())) {
            try {
                delivery_.fetch(stop);
                return !stop.cancelled();
            } catch (const Error& error) {
                if (ends_watch(error)) return false;
                if (!error.is_retryable() && !std::exchange(reported, true)) report();
            }
        }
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

    void report() const { client::report_callback_error(on_error_, name_); }

    client::CallbackErrorHandler on_error_;
    std::string name_;
    Delivery delivery_;
};

}  // namespace

/// The thread uses nothing of this object, because a callback may destroy its own Watch.
struct Watch::Impl {
    Impl(const Origin& origin, std::function<void(const Cancellation&)> deliver)
        : loop(origin.thread), thread(client::start_thread(std::bind_front(std::move(deliver), stop))) {}
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    // It throws only when memory is exhausted, and then the process may end.
    ~Impl() {                     // NOLINT(bugprone-exception-escape)
        if (loop->inherited()) {  // the thread does not exist in a forked child
            client::immortal<std::thread>(std::move(thread));
            return;
        }
        stop.cancel();
        // The thread cannot end if the client's thread has called exit().
        const bool can_end = !loop->is_current() && thread.get_id() != std::this_thread::get_id();
        can_end ? thread.join() : thread.detach();
    }

    std::shared_ptr<client::ClientThread> loop;
    Cancellation stop;
    std::thread thread;
};

Watch::Watch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

Watch Access::watch(const Origin& origin, std::function<void(const Cancellation&)> deliver) {
    return Watch(std::make_unique<Watch::Impl>(origin, std::move(deliver)));
}

Watch start_watch(const Origin& origin, const std::string& path, Delivery delivery) {
    translated([&] { origin.thread->refuse_forked_child(); });
    return Access::watch(origin, WatchLoop(origin, path, std::move(delivery)));
}

Watch start_with_current(const Origin& origin, const std::string& path, Delivery delivery) {
    delivery.fetch(Cancellation());
    delivery.call();
    return start_watch(origin, path, std::move(delivery));
}

}  // namespace zabd::simple
