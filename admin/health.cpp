// GET /livez and GET /readyz, for supervisors and load balancers.
//
// Live      The io thread answers within kAnswerMax. A server without a quorum is live too, because restarting it would
//           not help.
// Ready     The server serves requests, and its disk has space for another log segment.
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "client/as_value.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using asio::awaitable;
using nlohmann::json;

using client::kAsValue;
constexpr std::chrono::milliseconds kAnswerMax{2000};

/// Checks whether the io thread answers. At most one query waits, however many requests ask.
class Probe : public std::enable_shared_from_this<Probe> {
public:
    explicit Probe(Services& services) : services_(services) {}

    /// nullopt: no answer within kAnswerMax.
    awaitable<std::optional<core::Status>> check() {
        asio::steady_timer timer{services_.io, kAnswerMax};
        std::optional<core::Status> status;
        Waiting waiting{.timer = timer, .status = status};
        waiting_.insert(&waiting);
        if (!std::exchange(asking_, true)) ask();
        co_await timer.async_wait(kAsValue);
        waiting_.erase(&waiting);
        co_return status;
    }

private:
    struct Waiting {
        asio::steady_timer& timer;
        std::optional<core::Status>& status;
    };

    void ask() {
        services_.queries.ask(
            [self = shared_from_this(), executor = services_.io.get_executor()](server::QueryContext& context) {
                asio::post(executor, [self, status = context.core().status()] { self->on_answer(status); });
            });
    }

    void on_answer(const core::Status& status) {
        asking_ = false;
        for (auto* waiting : waiting_) {
            waiting->status = status;
            waiting->timer.cancel();
        }
        waiting_.clear();
    }

    Services& services_;
    bool asking_ = false;
    std::set<Waiting*> waiting_;
};

struct Check {
    const char* name;
    bool ok = false;
    std::string reason;
};

http::Response health_reply(const std::vector<Check>& checks) {
    bool ok = true;
    auto list = json::array();
    for (const auto& check : checks) {
        ok = ok && check.ok;
        list.push_back({{"name", check.name}, {"ok", check.ok}, {"reason", check.reason}});
    }
    return json_reply({{"status", ok ? "ok" : "fail"}, {"checks", std::move(list)}}, ok ? 200 : 503);
}

Check answers_check(const std::optional<core::Status>& status) {
    if (status) return {.name = "answers", .ok = true, .reason = "the server's io thread answers"};
    return {.name = "answers",
            .ok = false,
            .reason = fmt::format("the server's io thread did not answer within {} ms", kAnswerMax.count())};
}

Check serving_check(const core::Status& status) {
    using enum core::ServerState;
    const bool looking = status.state == kLooking;
    if (status.serving && !looking && status.state != kReadOnly) {
        return {.name = "serving", .ok = true, .reason = "the server answers clients"};
    }
    if (status.state == kReadOnly) {
        return {.name = "serving", .ok = false, .reason = "no quorum: only read-only clients are served"};
    }
    if (status.partitioned) {
        return {.name = "serving",
                .ok = false,
                .reason = "no quorum: heartbeats of the leader or of its followers are missing"};
    }
    if (status.lag > zab::Lag::kSlow) {
        return {.name = "serving",
                .ok = false,
                .reason = fmt::format("the server lags by {} ms: check its disk and network", status.lag.count())};
    }
    return {.name = "serving",
            .ok = false,
            .reason = looking ? "there is no leader: an election is running"
                              : "the server is still synchronising with its leader"};
}

/// Requires as much free space as one log segment: the next segment needs it, and the next checkpoint may.
Check disk_check(const server::Config& config) {
    std::error_code error;
    const auto space = std::filesystem::space(config.log_dir, error);
    if (error)
        return {.name = "disk",
                .ok = false,
                .reason = "cannot read the free space of the log directory: " + error.message()};
    const bool room = space.available >= config.log_segment_bytes;
    return {.name = "disk",
            .ok = room,
            .reason = fmt::format("{} MiB free; a log segment needs {} MiB", space.available >> 20,
                                  config.log_segment_bytes >> 20)};
}

awaitable<http::Response> live(std::shared_ptr<Probe> probe) {
    auto task = probe->check();
    const auto status = co_await std::move(task);
    const std::vector<Check> checks{answers_check(status)};
    co_return health_reply(checks);
}

awaitable<http::Response> ready(std::shared_ptr<Probe> probe, const server::Config* config) {
    auto task = probe->check();
    const auto status = co_await std::move(task);
    std::vector<Check> checks{answers_check(status)};
    if (status) checks.push_back(serving_check(*status));
    checks.push_back(disk_check(*config));
    co_return health_reply(checks);
}

}  // namespace

void add_health_routes(Router& router, Services& services) {
    auto probe = std::make_shared<Probe>(services);
    const auto* config = &services.config;
    router.add_probe("/livez", [probe](const Call&) { return live(probe); });
    router.add_probe("/readyz", [probe, config](const Call&) { return ready(probe, config); });
}

}  // namespace zabd::admin
