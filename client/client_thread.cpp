#include "client/client_thread.hpp"

#include "client/error.hpp"
#include "client/process.hpp"
#include "client/strand.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/system/system_error.hpp>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <ctime>
#include <exception>
#include <mutex>
#include <stdexcept>
#include <thread>

namespace zabd::client {

namespace asio = boost::asio;

namespace {

/// The end of a call, for which its thread waits. It costs one system call on each side, and a std::future twice that.
class CallEnd {
public:
    void finish(std::exception_ptr failure) {
        failure_ = std::move(failure);
        if (phase_.exchange(kFinished) == kAsleep) ::syscall(SYS_futex, &phase_, FUTEX_WAKE_PRIVATE, 1);
    }
    /// False: `limit` has passed first. Throws the call's exception.
    bool wait(Millis limit) {
        const bool limited = limit < std::chrono::years(100);
        const auto deadline = std::chrono::steady_clock::now() + (limited ? std::max(limit, Millis(0)) : Millis(0));
        auto expected = kRunning;
        phase_.compare_exchange_strong(expected, kAsleep);
        while (phase_ != kFinished) {
            const std::chrono::nanoseconds left = deadline - std::chrono::steady_clock::now();
            if (limited && left.count() <= 0) return false;
            const timespec time{.tv_sec = left.count() / std::nano::den, .tv_nsec = left.count() % std::nano::den};
            ::syscall(SYS_futex, &phase_, FUTEX_WAIT_PRIVATE, kAsleep, limited ? &time : nullptr);
        }
        if (failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
        return true;
    }

private:
    static constexpr std::uint32_t kRunning = 0, kAsleep = 1, kFinished = 2;

    std::atomic<std::uint32_t> phase_ = kRunning;
    std::exception_ptr failure_;
};

asio::io_context& single_threaded(asio::io_context& context) {
    declare_single_threaded(context);
    return context;
}

}  // namespace

struct ClientThread::Loop {
    Loop(std::string_view connection_string, const Options& options)
        : client(single_threaded(io), connection_string, options) {}

    void run(const CallbackErrorHandler& on_error) {
        while (!io.stopped()) {
            try {
                io.run();
            } catch (...) {
                report_callback_error(on_error, "a completion handler");
            }
        }
    }

    ProcessOwner owner;
    asio::io_context io{1};
    asio::executor_work_guard<asio::io_context::executor_type> work{io.get_executor()};
    Client client;
    std::mutex mutex;                 // held while `ended` is set, so that no task starts after end()
    std::atomic<bool> ended = false;  // end() was called
    std::thread thread;
};

ClientThread::ClientThread(std::string_view connection_string, const Options& options)
    : loop_(std::make_shared<Loop>(connection_string, options)) {
    loop_->owner.claim();
    loop_->thread = start_thread([loop = loop_, on_error = options.on_callback_error] { loop->run(on_error); });
}

// end() throws only when memory is exhausted, and then the process may end.
ClientThread::~ClientThread() { end(); }  // NOLINT(bugprone-exception-escape)

bool ClientThread::inherited() const { return loop_->owner.inherited(); }

void ClientThread::refuse_forked_child() const {
    if (!inherited()) return;
    throw Failure(make_error_code(Errc::kClosed),
                  "the client belongs to the parent process: make a new one after fork()");
}

bool ClientThread::gone() const { return inherited() || loop_->ended; }

void ClientThread::refuse_if_gone() const {
    refuse_forked_child();
    if (loop_->ended) throw boost::system::system_error(make_error_code(Errc::kClosed));
}

bool ClientThread::is_current() const { return loop_->io.get_executor().running_in_this_thread(); }

Client& ClientThread::client() {
    refuse_forked_child();
    return loop_->client;
}

void ClientThread::end() {
    if (inherited()) return;
    {
        const std::scoped_lock lock(loop_->mutex);
        if (loop_->ended.exchange(true)) return;
    }
    loop_->client.close(asio::detached);
    loop_->work.reset();
    is_current() ? loop_->thread.detach() : loop_->thread.join();  // a callback may have called exit()
}

void ClientThread::run_to_end(asio::awaitable<void> work) {
    static_cast<void>(run_for(Millis::max(), std::move(work)));
}

bool ClientThread::run_for(Millis limit, asio::awaitable<void> work) {
    refuse_forked_child();
    refuse_own_thread();
    const auto end = std::make_shared<CallEnd>();
    {
        const std::scoped_lock lock(loop_->mutex);
        refuse_if_gone();
        asio::co_spawn(loop_->io, std::move(work),
                       [end](std::exception_ptr failure) { end->finish(std::move(failure)); });
    }
    return end->wait(limit);
}

void ClientThread::post(asio::any_completion_handler<void()> task) {
    if (inherited()) {
        immortal<decltype(task)>(std::move(task));
        return;
    }
    {
        const std::scoped_lock lock(loop_->mutex);
        if (!loop_->ended) return asio::post(loop_->io, std::move(task));
    }
    std::move(task)();
}

void ClientThread::refuse_own_thread() const {
    if (is_current()) {
        throw std::logic_error("zabd: blocking call on the client's own thread, which would wait forever");
    }
}

}  // namespace zabd::client
