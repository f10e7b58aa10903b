#include "client/client_thread.hpp"

#include "client/error.hpp"
#include "client/process.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_future.hpp>
#include <boost/system/system_error.hpp>

#include <future>
#include <mutex>
#include <stdexcept>
#include <thread>

namespace zabd::client {

namespace asio = boost::asio;

struct ClientThread::Loop {
    Loop(std::string_view connection_string, const Options& options) : client(io, connection_string, options) {}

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
    std::mutex mutex;    // protects `ended`, so that no task starts after end()
    bool ended = false;  // end() was called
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

bool ClientThread::is_current() const { return loop_->io.get_executor().running_in_this_thread(); }

Client& ClientThread::client() {
    refuse_forked_child();
    return loop_->client;
}

void ClientThread::end() {
    if (inherited()) return;
    {
        const std::scoped_lock lock(loop_->mutex);
        if (std::exchange(loop_->ended, true)) return;
    }
    loop_->client.close(asio::detached);
    loop_->work.reset();
    is_current() ? loop_->thread.detach() : loop_->thread.join();  // a callback may have called exit()
}

void ClientThread::run_to_end(asio::awaitable<void> work) {
    refuse_forked_child();
    refuse_own_thread();
    std::future<void> end;
    {
        const std::scoped_lock lock(loop_->mutex);
        if (loop_->ended) throw boost::system::system_error(make_error_code(Errc::kClosed));
        end = asio::co_spawn(loop_->io, std::move(work), asio::use_future);
    }
    end.get();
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
