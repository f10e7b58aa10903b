#include "admin/data_jobs.hpp"

#include "base/text.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace zabd::admin {
namespace {

boost::asio::awaitable<void> as_coroutine(std::move_only_function<void()> job) { co_return job(); }

}  // namespace

boost::asio::awaitable<void> DataJobs::run_on_worker(std::move_only_function<void()> job) {
    if (!thread_) thread_.emplace(1);
    return boost::asio::co_spawn(*thread_, as_coroutine(std::move(job)), boost::asio::use_awaitable);
}

unsigned status_of(const Error& error) {
    if (error.code == ErrorKind::kBadConfig) return 400;
    return error.code == ErrorKind::kInUse ? 503 : 500;
}

http::Response error_reply(const Error& error) {
    const auto status = status_of(error);
    if (status == 400) return error_reply(status, "BadArguments", error.where);
    return error_reply(status, status == 503 ? "NotServing" : "Failed", error.where);
}

std::optional<http::Response> check_data_access(const Services& services, const Call& call, std::string_view does) {
    if (!services.config.backup.snapshot_enabled)
        return error_reply(503, "Disabled", "this is disabled by admin.snapshot.enabled=false");
    server::log_info("user={} address={} {}", printable(call.caller.user), call.request.remote_address,
                     printable(does));
    return std::nullopt;
}

}  // namespace zabd::admin
