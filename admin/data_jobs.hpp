// For handlers that read the server's checkpoint and log (server/data_access.hpp), which blocks.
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
    /// The coroutine goes on with the job's result on its own thread.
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

/// The answer if admin.snapshot.enabled=false forbids reading data past their ACLs. Otherwise the log gets a line that
/// says who `does` so.
[[nodiscard]] std::optional<http::Response> check_data_access(const Services& services, const Call& call,
                                                              std::string_view does);

}  // namespace zabd::admin
