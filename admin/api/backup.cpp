// GET /api/v1/backup: streams a base backup (storage/backup/format.hpp) of everything that the server has applied.
// POST /api/v1/backup: the caller has stored it. Only a caller that has promised this request needs to send it.
// POST /api/v1/archive: brings the archive up to date.
//
// All backups share one thread, which also sleeps for their rate limit.
#include "admin/body.hpp"
#include "admin/data_jobs.hpp"
#include "admin/last_backup.hpp"
#include "base/text.hpp"
#include "server/data/data_access.hpp"
#include "storage/backup/file_stream.hpp"

namespace zabd::admin {
namespace {

constexpr long kBackupsMax = 4;                    // concurrent; the checkpoint file grows while one runs
constexpr std::size_t kBackupWorkBytes = 2 << 20;  // a piece of the file, and the records for it

struct RunningBackup {
    std::shared_ptr<void> counted;
    std::unique_ptr<backup::Source> source;
    bool awaits_receipt = false;
    std::optional<backup::FileStream> stream{};
};

struct Backups {
    DataJobs jobs;
    std::shared_ptr<void> counted = std::make_shared<int>();  // each running backup holds a reference
};

boost::asio::awaitable<void> write_backup(Services& services, DataJobs& jobs, std::shared_ptr<RunningBackup> running,
                                          http::Stream& out) {
    const auto next = [running] { return running->stream->next(); };
    for (;;) {
        const auto piece = co_await jobs.run(next);
        if (!piece) throw std::runtime_error("a backup is incomplete: " + piece.error().where);
        if (piece->empty()) break;
        co_await out.write(*piece);
    }
    if (running->stream->header().stale || running->awaits_receipt) co_return;
    auto recording = record_backup(jobs, services.config.data_dir, BackupStep::kFinished);
    co_await std::move(recording);
}

boost::asio::awaitable<http::Response> get_backup(Services& services, Backups& backups, Call call) {
    using enum backup::FileStream::Purpose;
    Parameters parameters(call.request);
    const auto purpose = parameters.flag("stale") ? kEvenIfStale : kBackup;
    parameters.finish();
    co_await call.request.memory->reserve(kBackupWorkBytes);
    if (backups.counted.use_count() > kBackupsMax) co_return error_reply(409, "NotNow", "too many backups are running");
    if (auto refusal = check_data_access(services, call, "takes a backup")) co_return std::move(*refusal);
    const auto running = std::make_shared<RunningBackup>(
        backups.counted, services.data.source(services.config.backup.mebibytes_per_second),
        !call.request.header("x-zabd-receipt").empty());
    if (purpose == kBackup) {
        auto recording = record_backup(backups.jobs, services.config.data_dir, BackupStep::kBegun);
        co_await std::move(recording);
    }
    const auto begin = [running, purpose] { return backup::FileStream::base(*running->source, purpose); };
    auto stream = co_await backups.jobs.run(begin);
    if (!stream) co_return error_reply(stream.error());

    http::Response response;
    response.content_type = "application/octet-stream";
    response.headers.emplace_back("Content-Disposition",
                                  "attachment; filename=" + backup::Name::of(stream->header()).text());
    running->stream = std::move(*stream);
    response.stream = [&services, &backups, running](http::Stream& out) {
        return write_backup(services, backups.jobs, running, out);
    };
    co_return response;
}

boost::asio::awaitable<http::Response> post_receipt(Services& services, DataJobs& jobs, Call call) {
    Parameters(call.request).finish();
    auto recording = record_backup(jobs, services.config.data_dir, BackupStep::kFinished);
    co_await std::move(recording);
    co_return json_reply(nlohmann::json::object());
}

boost::asio::awaitable<http::Response> post_archive(Services& services, DataJobs& jobs, Call call) {
    Parameters(call.request).finish();
    const auto archive = [&services] { return services.data.archive_now(); };
    const auto zxid = co_await jobs.run(archive);
    if (!zxid) co_return error_reply(zxid.error());
    const nlohmann::json answer{{"zxid", hex(*zxid)}};
    co_return json_reply(answer);
}

}  // namespace

void add_backup_routes(Router& router, Services& services) {
    const auto backups = std::make_shared<Backups>();
    router.add({"GET", "/api/v1/backup", AccessRole::kOperator,
                [&services, backups](Call call) { return get_backup(services, *backups, std::move(call)); }});
    router.add({"POST", "/api/v1/backup", AccessRole::kOperator,
                [&services, backups](Call call) { return post_receipt(services, backups->jobs, std::move(call)); }});
    router.add(
        {"POST", "/api/v1/archive", AccessRole::kOperator, [&services, jobs = std::make_shared<DataJobs>()](Call call) {
             return post_archive(services, *jobs, std::move(call));
         }});
}

}  // namespace zabd::admin
