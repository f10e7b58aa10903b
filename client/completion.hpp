// How the client's operations complete: on the handler's executor, and never from within the client's own work. So a
// handler may take long, throw, or destroy the client.
#pragma once

#include <boost/asio/any_completion_executor.hpp>
#include <boost/asio/any_completion_handler.hpp>
#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/associated_executor.hpp>
#include <boost/asio/dispatch.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <boost/system/error_code.hpp>

#include <functional>
#include <system_error>
#include <tuple>
#include <type_traits>
#include <utility>

namespace zabd::client {

/// The error code for a handler. Handlers compare a cancelled call's error with Asio's operation_aborted. That code no
/// longer compares equal after a conversion to std::error_code and back, so it is restored here.
inline boost::system::error_code for_handler(const std::error_code& error) {
    static const std::error_code kCancelled = boost::system::error_code(boost::asio::error::operation_aborted);
    return error == kCancelled ? boost::system::error_code(boost::asio::error::operation_aborted)
                               : boost::system::error_code(error);
}

/// Calls the handler. Clears its cancellation slot first, so that a later cancellation has no effect.
template <class Error, class... Results>
void call(boost::asio::any_completion_handler<void(Error, Results...)> handler, std::type_identity_t<Error> error,
          std::type_identity_t<Results>... results) {
    if (auto slot = boost::asio::get_associated_cancellation_slot(handler); slot.is_connected()) slot.clear();
    std::move(handler)(error, std::move(results)...);
}

/// Queues `task` for `executor`. Unless `executor` is the client's strand, the task runs outside of the strand, so that
/// a handler on a pool of threads does not keep the client waiting.
void run_soon(const boost::asio::any_completion_executor& executor, const boost::asio::any_io_executor& strand,
              std::move_only_function<void()> task);

template <class Error, class... Results>
void complete(boost::asio::any_completion_handler<void(Error, Results...)> handler,
              const boost::asio::any_io_executor& strand, std::type_identity_t<Error> error,
              std::type_identity_t<Results>... results) {
    const auto executor = boost::asio::get_associated_executor(handler, strand);
    run_soon(executor, strand,
             [handler = std::move(handler), error, values = std::tuple<Results...>(std::move(results)...)]() mutable {
                 std::apply([&](auto&... value) { call(std::move(handler), error, std::move(value)...); }, values);
             });
}

/// A task for asio::post(). It calls `run` once. If it is destroyed before that, for example with its executor, it
/// calls `drop` instead. `drop` releases waiting handlers whose captured objects would otherwise keep their own queue
/// alive.
template <class Run, class Drop>
class RunOrDrop {
public:
    RunOrDrop(Run run, Drop drop) : run_(std::move(run)), drop_(std::move(drop)) {}
    RunOrDrop(RunOrDrop&& other) noexcept
        : run_(std::move(other.run_)), drop_(std::move(other.drop_)), due_(std::exchange(other.due_, false)) {}
    RunOrDrop& operator=(RunOrDrop&&) = delete;
    ~RunOrDrop() {
        if (due_) drop_();
    }
    void operator()() {
        due_ = false;
        run_();
    }

private:
    Run run_;
    Drop drop_;
    bool due_ = true;
};

}  // namespace zabd::client
