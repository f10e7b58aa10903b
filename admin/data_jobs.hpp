// A worker thread for handlers that block on reading the checkpoint and transaction log (server/data_access.hpp).
//
// Threads   Used on the admin thread. The jobs run in order on a thread of their own.
#pragma once

#include "admin/reply.hpp"
#include "admin/services.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <memory>
#include <optional>

namespace zabd::admin {

class DataJobs {
public:
    /// Runs `job` on the worker. The coroutine resumes with its result on the admin thread.
    template <class Job, class Answer = std::invoke_result_t<Job&>>
    boost::asio::awaitable<Answer> run(Job job) {
        if (!thread_) thread_.emplace(1);
        auto task = call<Job, Answer>(std::move(job));
        auto answer = co_await boost::asio::co_spawn(*thread_, std::move(task), boost::asio::use_awaitable);
        co_return std::move(*answer);
    }

private:
    template <class Job, class Answer>
    static boost::asio::awaitable<std::optional<Answer>> call(Job job) {
        co_return job();
    }

    std::optional<boost::asio::thread_pool> thread_;
};

/// 400 for a request that cannot be met, 503 while the server does not serve, else 500.
[[nodiscard]] unsigned status_of(const Error& error);
[[nodiscard]] http::Response error_reply(const Error& error);

/// Guards reads that bypass ACLs. Returns an error response if admin.snapshot.enabled=false forbids them. Otherwise
/// logs the caller with the action `does`.
[[nodiscard]] std::optional<http::Response> check_data_access(const Services& services, const Call& call,
                                                              std::string_view does);

}  // namespace zabd::admin
