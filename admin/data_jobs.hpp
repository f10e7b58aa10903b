// A worker thread for handlers that block on reading the checkpoint and transaction log (server/data/data_access.hpp).
//
// Threads   Used on the admin thread. The jobs run in order on a thread of their own.
#pragma once

#include "admin/reply.hpp"
#include "admin/services.hpp"

#include <boost/asio/thread_pool.hpp>

#include <functional>
#include <memory>
#include <optional>

namespace zabd::admin {

class DataJobs {
public:
    /// Runs `job` on the worker. The coroutine resumes with its result on the admin thread.
    template <class Job, class Answer = std::invoke_result_t<Job&>>
    boost::asio::awaitable<Answer> run(Job job) {
        std::optional<Answer> answer;
        auto running = run_on_worker([&] { answer.emplace(job()); });
        co_await std::move(running);
        co_return *std::move(answer);
    }

private:
    boost::asio::awaitable<void> run_on_worker(std::move_only_function<void()> job);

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
