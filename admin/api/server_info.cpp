// Routes about this server: disk usage (/api/v1/storage), write latency by stage (/stages), and its settings.
#include "admin/ask.hpp"
#include "admin/body.hpp"
#include "admin/disk_facts.hpp"
#include "admin/metrics/stages.hpp"
#include "admin/reply.hpp"
#include "admin/services.hpp"
#include "base/text.hpp"
#include "config/keys.hpp"
#include "server/system/process.hpp"
#include "server/system/server_log.hpp"

#include <boost/asio/awaitable.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
namespace fs = std::filesystem;
using boost::asio::awaitable;
using nlohmann::json;

// --- storage ---------------------------------------------------------------------------------------------------------

json disk_of(const std::optional<fs::space_info>& space) {
    if (!space) return {{"free_bytes", nullptr}, {"size_bytes", nullptr}};
    return {{"free_bytes", space->available}, {"size_bytes", space->capacity}};
}

struct Stored {
    server::ServerStats stats;
    core::Status status;
};

asio::awaitable<http::Response> storage(Services& services, Call) {
    auto query = [](server::QueryContext& context) {
        return Stored{context.stats(), context.core().inspect().status()};
    };
    const auto stored = co_await ask(services.queries, std::move(query));
    const auto disks = co_await services.disks.read();
    const auto& stats = stored.stats;
    const bool checkpointed = stats.zxid_checkpointed != Zxid{} && stats.checkpoint_at != 0;
    const auto age_ms = std::max<std::int64_t>(static_cast<std::int64_t>(server::wall_now()) - stats.checkpoint_at, 0);
    json body;
    body["data_dir"] = services.config.data_dir.string();
    body["log_dir"] = services.config.log_dir.string();
    body["log"] = {{"bytes", stats.log.size_bytes},
                   {"segments", disks.log.segments ? json(*disks.log.segments) : json()},
                   {"last_zxid", hex(stats.zxid_durable)}};
    body["checkpoint"] = {{"bytes", stats.checkpoint.size_bytes},
                          {"zxid", checkpointed ? json(hex(stats.zxid_checkpointed)) : json()},
                          {"age_ms", checkpointed ? json(age_ms) : json()}};
    body["syncs"] = {{"count", stats.log.syncs},
                     {"avg_us", stats.log.syncs == 0 ? 0 : stats.log.sync_us_sum / stats.log.syncs},
                     {"max_us", stats.log.sync_us_max}};
    body["disk"] = disk_of(disks.log.space);
    body["memory"] = {{"resident_bytes", server::resident_bytes()},
                      {"approximate_data_bytes", stored.status.approximate_bytes}};
    co_return json_reply(body);
}

// --- stages ----------------------------------------------------------------------------------------------------------

asio::awaitable<http::Response> stages(Services& services, Call) {
    json list = json::array();
    for (std::size_t stage = 0; stage < kStages.size(); ++stage) {
        const auto counts = services.stages.counts(stage);
        list.push_back({{"stage", kStages[stage]},
                        {"count", counts.count},
                        {"p50_us", counts.quantile(0.5)},
                        {"p99_us", counts.quantile(0.99)},
                        {"max_us", counts.max_us}});
    }
    json body;
    body["stages"] = std::move(list);
    co_return json_reply(body);
}

// --- settings --------------------------------------------------------------------------------------------------------
// GET /api/v1/config, GET and PUT /api/v1/log-level, GET /api/v1/whoami.

asio::awaitable<http::Response> settings_reply(Services& services) {
    auto query = [](server::QueryContext& context) {
        return std::pair(context.core().inspect().members().committed(), context.stats().memory_bytes_max);
    };
    const auto [members, memory_bytes] = co_await ask(services.queries, std::move(query));
    const auto& config = services.config;
    auto settings = json::array();
    for (const auto& setting :
         config::settings_in_force(config, members, config::memory_budget(config, {memory_bytes, ""}))) {
        settings.push_back({{"key", setting.key}, {"value", setting.value}, {"source", setting.source}});
    }
    json body;
    body["file"] = config.file.string();
    body["settings"] = std::move(settings);
    co_return json_reply(body);
}

json level_json() { return {{"level", server::log_level_name(server::log_level())}}; }

http::Response set_level(const Call& call) {
    Body body{call.request.body};
    const auto name = body.text("level");
    body.finish();
    const auto level = server::parse_log_level(name.value_or(""));
    if (!level || level == server::LogLevel::kOff) {  // "off" would hide errors
        throw BadRequest{"level must be trace, debug, info, warn or error"};
    }
    server::set_log_level(*level);
    // Log the change even if the new level is higher than info.
    const auto user = printable(call.caller.user);
    server::write_log(std::max(*level, server::LogLevel::kInfo), "log level={} set by user={}",
                      fmt::make_format_args(*name, user));
    return json_reply(level_json());
}

json caller_json(const Caller& caller, const config::AdminConfig& admin) {
    return {{"role", name_of(caller.role)},
            {"user", caller.user},
            {"can_write", kWritesNodes.admits(caller.role)},
            {"credentials_configured", admin.has_credentials()}};
}

}  // namespace

void add_server_info_routes(Router& router, Services& services) {
    using Answer = asio::awaitable<http::Response> (*)(Services&, Call);
    const auto add = [&](const char* path, Answer answer) {
        router.add({"GET", path, AccessRole::kMonitor,
                    [&services, answer](Call call) { return answer(services, std::move(call)); }});
    };
    add("/api/v1/storage", storage);
    add("/api/v1/stages", stages);
    const auto* config = &services.config;
    router.add(
        {"GET", "/api/v1/config", AccessRole::kReader, [&services](const Call&) { return settings_reply(services); }});
    router.add({"GET", "/api/v1/log-level", AccessRole::kReader,
                [](Call) -> awaitable<http::Response> { co_return json_reply(level_json()); }});
    router.add({"PUT", "/api/v1/log-level", AccessRole::kOperator,
                [](Call call) -> awaitable<http::Response> { co_return set_level(call); }});
    router.add({"GET", "/api/v1/whoami", kReadsNodes, [config](Call call) -> awaitable<http::Response> {
                    co_return json_reply(caller_json(call.caller, config->admin));
                }});
}

}  // namespace zabd::admin
