// The thread that runs a BlockingClient's asynchronous client, and the blocking recipes on top of it.
//
// Use       The object is shared by all objects that live on the thread. end() closes the client and ends the thread;
//           the remaining objects may be destroyed at any later time.
//
// In a forked child, calls throw kClosed, and nothing that lives on the thread is destroyed.
#pragma once

#include "client/client.hpp"

#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

namespace zabd::client {

class ClientThread {
public:
    ClientThread(std::string_view connection_string, const Options& options);
    ClientThread(const ClientThread&) = delete;
    ClientThread& operator=(const ClientThread&) = delete;
    ~ClientThread();

    /// Whether this process was forked after the thread had started.
    [[nodiscard]] bool inherited() const;
    /// Throws kClosed if inherited().
    void refuse_forked_child() const;
    /// Whether inherited(), or end() was called. Takes no lock.
    [[nodiscard]] bool gone() const;
    /// Throws kClosed if gone().
    void refuse_if_gone() const;
    /// Whether the caller runs on the client's thread.
    [[nodiscard]] bool is_current() const;

    [[nodiscard]] Client& client();
    /// Closes the client, so that coroutines on the thread end with kClosed, and joins the thread unless it is
    /// the current one.
    void end();

    /// Runs a coroutine on the thread and waits for it. Throws what the coroutine throws, kClosed after end(), and
    /// std::logic_error if called on the thread itself, which would wait forever.
    template <class T>
    T run(boost::asio::awaitable<T> work) {
        if constexpr (std::is_void_v<T>) {
            run_to_end(std::move(work));
        } else {
            std::optional<T> result;
            run_to_end(keep(std::move(work), result));
            return std::move(*result);
        }
    }
    /// As run(), but waits for `limit` at most. False: the coroutine goes on, and its outcome is lost.
    [[nodiscard]] bool run_for(Millis limit, boost::asio::awaitable<void> work);
    /// Queues the task for the thread. After end(), runs it at once on the caller's thread.
    void post(boost::asio::any_completion_handler<void()> task);
    /// Throws std::logic_error if called on the client's thread.
    void refuse_own_thread() const;

private:
    template <class T>
    static boost::asio::awaitable<void> keep(boost::asio::awaitable<T> work, std::optional<T>& result) {
        result.emplace(co_await std::move(work));
    }
    void run_to_end(boost::asio::awaitable<void> work);

    struct Loop;
    std::shared_ptr<Loop> loop_;  // the thread owns it too, so a forked child never destroys it
};

/// An object that any thread may own, but that is used and destroyed on the client's thread only.
template <class T>
class OnClientThread {
public:
    OnClientThread(std::shared_ptr<ClientThread> thread, T value)
        : thread_(std::move(thread)), value_(std::make_unique<T>(std::move(value))) {}
    OnClientThread(OnClientThread&&) noexcept = default;
    OnClientThread& operator=(OnClientThread&& other) noexcept {
        std::swap(thread_, other.thread_);
        std::swap(value_, other.value_);
        return *this;
    }
    // post() throws only when memory is exhausted, and then the process may end.
    ~OnClientThread() {  // NOLINT(bugprone-exception-escape)
        if (value_) thread_->post([value = std::move(value_)] {});
    }

    /// Calls `work(value)` on the thread and returns its result. If the result is a coroutine, waits for it.
    template <class Work>
    auto run(Work work) const {
        using Result = std::invoke_result_t<Work&, T&>;
        thread_->refuse_forked_child();
        if constexpr (requires(Result result) { thread_->run(std::move(result)); }) {
            return thread_->run(work(*value_));
        } else {
            return thread_->run([](Work asked, T& value) -> boost::asio::awaitable<Result> { co_return asked(value); }(
                                                             std::move(work), *value_));
        }
    }
    /// For the value's thread-safe members, on the caller's thread. Throws kClosed where run() would.
    [[nodiscard]] T& local() const {
        thread_->refuse_if_gone();
        return *value_;
    }
    /// For code that runs on the thread, and for thread-safe members unless the thread is gone().
    [[nodiscard]] T& value() const { return *value_; }
    [[nodiscard]] const std::shared_ptr<ClientThread>& thread() const { return thread_; }

private:
    std::shared_ptr<ClientThread> thread_;
    std::unique_ptr<T> value_;
};

}  // namespace zabd::client
