// GET /livez and GET /readyz, for supervisors and load balancers.
//
// - The server is live if the core thread answers within kAnswerMax. A server without a quorum is live too, because a
//   restart would not help.
// - The server is ready if the health record says that it accepts writes and its disk is not full. An exhausted memory
//   budget does not fail the check, because clients must be able to connect and delete nodes. Nor does a file
//   that hangs, until writes stall: the answer only names it.
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "client/as_value.hpp"
#include "server/system/hung_files.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using asio::awaitable;
using nlohmann::json;

using client::kAsValue;
constexpr std::chrono::milliseconds kAnswerMax{2000};

/// Checks whether the core thread answers. At most one query waits, however many requests ask.
class Probe : public std::enable_shared_from_this<Probe> {
public:
    explicit Probe(Services& services) : services_(services) {}

    /// nullopt: no answer within kAnswerMax.
    awaitable<std::optional<wire::HealthRecord>> check() {
        asio::steady_timer timer{services_.io, kAnswerMax};
        std::optional<wire::HealthRecord> record;
        Waiting waiting{.timer = timer, .record = record};
        waiting_.insert(&waiting);
        if (!std::exchange(asking_, true)) ask();
        co_await timer.async_wait(kAsValue);
        waiting_.erase(&waiting);
        co_return record;
    }

private:
    struct Waiting {
        asio::steady_timer& timer;
        std::optional<wire::HealthRecord>& record;
    };

    void ask() {
        services_.queries.ask(
            [self = shared_from_this(), executor = services_.io.get_executor()](server::QueryContext& context) {
                asio::post(executor, [self, record = context.core().inspect().health()] { self->on_answer(record); });
            });
    }

    void on_answer(const wire::HealthRecord& record) {
        asking_ = false;
        for (auto* waiting : waiting_) {
            waiting->record = record;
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

Check answers_check(const std::optional<wire::HealthRecord>& record) {
    if (record) return {.name = "answers", .ok = true, .reason = "the server's core thread answers"};
    return {.name = "answers",
            .ok = false,
            .reason = fmt::format("the server's core thread did not answer within {} ms", kAnswerMax.count())};
}

Check serving_check(const wire::HealthRecord& record) {
    if (record.refusal && record.refusal->kind != wire::RefusalKind::kMemory)
        return {.name = "serving", .ok = false, .reason = record.refusal->text};
    return {.name = "serving", .ok = true, .reason = "the server answers clients"};
}

Check disk_check(const wire::HealthRecord& record, const config::Config& config) {
    const auto* full = record.warning(wire::WarningKind::kDiskFull);
    if (const auto hangs = server::hang_warnings(config); !full && !hangs.empty())
        return {.name = "disk", .ok = true, .reason = fmt::format("{}", fmt::join(hangs, "; "))};
    return {.name = "disk",
            .ok = full == nullptr,
            .reason = full ? full->text : "log and checkpoint have enough free disk space"};
}

awaitable<http::Response> live(std::shared_ptr<Probe> probe) {
    auto task = probe->check();
    const auto record = co_await std::move(task);
    const std::vector<Check> checks{answers_check(record)};
    co_return health_reply(checks);
}

awaitable<http::Response> ready(std::shared_ptr<Probe> probe, const config::Config& config) {
    auto task = probe->check();
    const auto record = co_await std::move(task);
    std::vector<Check> checks{answers_check(record)};
    if (record) checks.insert(checks.end(), {serving_check(*record), disk_check(*record, config)});
    co_return health_reply(checks);
}

}  // namespace

void add_health_routes(Router& router, Services& services) {
    auto probe = std::make_shared<Probe>(services);
    router.add_probe("/livez", [probe](const Call&) { return live(probe); });
    router.add_probe("/readyz", [probe, &services](const Call&) { return ready(probe, services.config); });
}

}  // namespace zabd::admin
