// The routes of ZooKeeper 3.9's commands snapshot and restore.
//
// Only operators, and not everybody with all permissions on the root as in ZooKeeper: in most trees that is everybody
// (CVE-2025-58457).
#include "admin/commands/commands.hpp"
#include "admin/data_jobs.hpp"
#include "admin/last_backup.hpp"
#include "base/text.hpp"
#include "server/maintenance/snapshot_commands.hpp"
#include "server/system/server_log.hpp"

namespace zabd::admin {
namespace {

constexpr std::size_t kSnapshotPieceBytes = 256 << 10;
constexpr std::size_t kRestoreBytesMax = std::size_t{8} << 30;

/// Rate limit: admits one call per admin.rateLimiterIntervalInMS. Failed calls do not count.
class CommandGate {
public:
    CommandGate(std::string name, bool enabled, std::chrono::milliseconds interval)
        : name_(std::move(name)), enabled_(enabled), interval_(interval) {}

    [[nodiscard]] std::optional<http::Response> refusal(const Call& call) {
        if (!enabled_) return reply("this is disabled by admin." + name_ + ".enabled=false", 503);
        const auto now = std::chrono::steady_clock::now();
        if (passed_ && now - *passed_ < interval_)
            return reply("rate limit exceeded: one call is allowed per admin.rateLimiterIntervalInMS", 429);
        passed_ = now;
        server::log_info("user={} address={} calls the command {}", printable(call.caller.user),
                         call.request.remote_address, name_);
        return std::nullopt;
    }

    [[nodiscard]] http::Response failed(const Error& error) {
        passed_.reset();
        return reply(error.where, status_of(error));
    }

    /// Counts a call from before the server's restart.
    void count_call_at(std::chrono::steady_clock::time_point time) { passed_ = time; }

private:
    [[nodiscard]] http::Response reply(std::string why, unsigned status) const {
        return command_reply(command_error(std::move(why)), name_, status);
    }

    std::string name_;
    bool enabled_;
    std::chrono::milliseconds interval_;
    std::optional<std::chrono::steady_clock::time_point> passed_;
};

struct SnapshotCommands {
    explicit SnapshotCommands(const config::Config& config)
        : snapshot("snapshot", config.backup.snapshot_enabled, config.backup.command_interval),
          restore("restore", config.backup.restore_enabled, config.backup.command_interval) {
        if (const auto age = server::time_since_restore(config))
            restore.count_call_at(std::chrono::steady_clock::now() - *age);
    }

    CommandGate snapshot;
    CommandGate restore;
    std::weak_ptr<void> restoring;
    DataJobs jobs;
};

boost::asio::awaitable<void> write_snapshot(Services& services, DataJobs& jobs, server::TakenSnapshot snapshot,
                                            http::Stream& out) {
    auto beginning = record_backup(jobs, services.config.data_dir, BackupStep::kBegun);
    co_await std::move(beginning);
    for (std::uint64_t at = 0; at < snapshot.bytes; at += kSnapshotPieceBytes) {
        const auto read = [file = snapshot.file, at] {
            std::string piece(kSnapshotPieceBytes, '\0');
            const auto count = file->read_at(at, piece);
            if (!count) throw std::runtime_error(count.error().where);
            piece.resize(*count);
            return piece;
        };
        const auto piece = co_await jobs.run(read);
        co_await out.write(piece);
    }
    auto recording = record_backup(jobs, services.config.data_dir, BackupStep::kFinished);
    co_await std::move(recording);
}

boost::asio::awaitable<http::Response> snapshot_command(Services& services, SnapshotCommands& commands, Call call) {
    if (auto refusal = commands.snapshot.refusal(call)) co_return std::move(*refusal);
    const auto take = [&services] { return server::take_snapshot(services.config, services.data); };
    const auto taken = co_await commands.jobs.run(take);
    if (!taken) co_return commands.snapshot.failed(taken.error());

    auto response = command_reply({}, "snapshot", 200);
    response.headers.emplace_back("last_zxid", hex(taken->zxid));
    response.headers.emplace_back("snapshot_size", std::to_string(taken->bytes));
    if (!equal_but_for_case(call.request.parameter("streaming").value_or("true"), "true")) co_return response;
    response.content_type = "application/octet-stream";
    response.stream = [&services, &commands, snapshot = *taken](http::Stream& out) {
        return write_snapshot(services, commands.jobs, snapshot, out);
    };
    co_return response;
}

boost::asio::awaitable<Result<void>> receive_upload(DataJobs& jobs, http::Request& request,
                                                    std::shared_ptr<server::SnapshotUpload> upload) {
    for (bool more = true; more;) {
        try {
            while (more && request.body.size() < kSnapshotPieceBytes) more = co_await request.read_more(request.body);
        } catch (const http::BrokenBody&) {
            co_return failure(ErrorKind::kBadConfig, "the body is incomplete");
        }
        auto append = [upload, piece = std::exchange(request.body, {})] { return upload->append(piece); };
        auto appended = co_await jobs.run(std::move(append));
        if (!appended) co_return appended;
    }
    co_return Result<void>();
}

boost::asio::awaitable<http::Response> restore_command(Services& services, SnapshotCommands& commands, Call call) {
    if (!commands.restoring.expired())
        co_return command_reply(command_error("another restore is running"), "restore", 429);
    if (auto refusal = commands.restore.refusal(call)) co_return std::move(*refusal);
    const auto running = std::make_shared<int>();
    commands.restoring = running;
    const auto upload = std::make_shared<server::SnapshotUpload>(services.config);
    const auto received = co_await receive_upload(commands.jobs, call.request, upload);
    const auto restore = [&services, upload, received] {
        auto outcome = received ? server::restore_snapshot(services.config, services.data, *upload)
                                : server::RestoredSnapshot{std::unexpected(received.error())};
        upload->discard();
        return outcome;
    };
    const auto restored = co_await commands.jobs.run(restore);
    CommandResult result;
    result.fields["last_zxid"] = restored.zxid.value_or(Zxid{}).value;
    auto response = restored.zxid ? command_reply(std::move(result), "restore", 200)
                                  : commands.restore.failed(restored.zxid.error());
    response.stream = [body = response.body, pause = restored.pause](http::Stream& out) { return out.write(body); };
    co_return response;
}

}  // namespace

void add_snapshot_routes(Router& router, Services& services) {
    const auto& url = services.config.admin.command_url;
    const auto commands = std::make_shared<SnapshotCommands>(services.config);
    for (const auto* name : {"/snapshot", "/snap"}) {
        router.add({"GET", url + name, AccessRole::kOperator, [&services, commands](Call call) {
                        return snapshot_command(services, *commands, std::move(call));
                    }});
    }
    for (const auto* name : {"/restore", "/rest"}) {
        router.add({.method = "POST",
                    .pattern = url + name,
                    .needs = AccessRole::kOperator,
                    .handler = [&services,
                                commands](Call call) { return restore_command(services, *commands, std::move(call)); },
                    .file_bytes_max = kRestoreBytesMax,
                    .streams_body = true,
                    .work_bytes = 2 * kSnapshotPieceBytes});
    }
}

}  // namespace zabd::admin
