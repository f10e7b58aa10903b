#include "server/maintenance/archives.hpp"

#include "server/data/archive_stores.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/forwarder.hpp"

#include <algorithm>
#include <memory>
#include <mutex>
#include <utility>

namespace zabd::server {
namespace {

using storage::SideFile;

/// A callback for `count` outcomes, on any threads. After the last one, `done` gets the first error or the lowest zxid.
DataAccess::Archived after_all(std::size_t count, DataAccess::Archived done) {
    struct Gathered {
        std::mutex mutex;
        std::size_t answers = 0;
        Result<Zxid> worst = kZxidUnknown;
    };
    return [all = std::make_shared<Gathered>(), count, done = std::move(done)](const Result<Zxid>& outcome) {
        const std::lock_guard lock(all->mutex);
        if (all->worst && (!outcome || *outcome < *all->worst)) all->worst = outcome;
        if (++all->answers == count) done(all->worst);
    };
}

}  // namespace

Archives::Archives(const config::Config& config, DataAccess& access) : config_(config), access_(access) {
    const auto& keys = config.backup;
    if (!keys.archive_directory.empty() && !keys.archive_command.empty()) start_forwarder();
    if (!keys.archive_directory.empty() || !keys.archive_command.empty()) start_local();
    if (!keys.archive_store.empty()) start_bucket();
}

void Archives::start_forwarder() {
    const auto queue = config_.layout().file(SideFile::kArchiveQueue);
    const auto open = [this, queue](Instant, backup::OnGap on_gap) {
        return std::make_unique<backup::Forwarder>(
            files_, backup::ForwarderOptions{command_in(config_.backup.archive_directory), queue,
                                             config_.layout().file(SideFile::kArchivePosition), std::move(on_gap),
                                             std::launch::async});
    };
    all_.push_back(&forwarder_.emplace(access_, ArchiveThreadOptions{.key = "zabd.archive.command",
                                                                     .log_interval = config_.backup.log_interval,
                                                                     .directories = {queue},
                                                                     .open = open,
                                                                     .has_private_errors = true}));
}

void Archives::start_local() {
    const auto& directory = config_.backup.archive_directory;
    const auto outbox = config_.layout().file(SideFile::kArchiveOutbox);
    const auto queue = config_.layout().file(SideFile::kArchiveQueue);
    backup::ArchiverOptions options{
        .open_store = [this, directory] { return std::make_unique<backup::DirectoryStore>(files_, directory); },
        .position_file = config_.layout().file(SideFile::kArchivePosition),
        .destination = directory.string() + "\n" + config_.backup.archive_command};
    if (directory.empty()) options.open_store = command_in(outbox);
    if (forwarder_) {
        options.on_stored = [this, queue](const backup::Name& name) {
            auto queued = backup::Forwarder::enqueue(files_, queue, name);
            forwarder_->archive_now([](const auto&) {});
            return queued;
        };
    }
    auto thread = of_archiver(directory.empty() ? "zabd.archive.command" : "zabd.archive.directory", options);
    if (!config_.backup.archive_command.empty()) thread.directories = {forwarder_ ? queue : outbox};
    thread.has_private_errors = directory.empty();
    all_.push_back(&local_.emplace(access_, std::move(thread)));
}

void Archives::start_bucket() {
    const auto layout = config_.layout();
    (void)storage::real_file_system().remove_tree(layout.file(SideFile::kStoreDownloads));  // 0.6.0 has used it
    auto thread =
        of_archiver("zabd.archive.store", {.open_store = [this] { return open_bucket(config_, access_.stopping()); },
                                           .position_file = layout.file(SideFile::kStorePosition),
                                           .destination = config_.backup.archive_store});
    thread.directories = {layout.file(SideFile::kStoreOutbox)};
    all_.push_back(&bucket_.emplace(access_, std::move(thread)));
}

ArchiveThreadOptions Archives::of_archiver(const char* key, backup::ArchiverOptions options) {
    const auto& keys = config_.backup;
    options.bases = {keys.base_interval, keys.keep_time, keys.keep_bases};
    options.jobs = std::launch::async;
    options.on_retention_failure = [this](const Error& error) {
        if (!access_.stopping())
            log_warning("the archive keeps its old files until the next base backup: {}", error.where);
    };
    const std::shared_ptr source = access_.source(keys.mebibytes_per_second);
    const auto open = [this, source, options = std::move(options)](Instant now, backup::OnGap on_gap) {
        auto all = options;
        all.on_gap = std::move(on_gap);
        return std::make_unique<backup::Archiver>(files_, *source, std::move(all), now);
    };
    return {.key = key, .log_interval = keys.log_interval, .open = open};
}

backup::OpenStore Archives::command_in(const std::filesystem::path& directory) const {
    return [this, directory] {
        return backup::open_command_store(config_.backup.archive_command,
                                          {.staging = directory,
                                           .environment_file = config_.backup.archive_environment_file,
                                           .stopping = &access_.stopping()});
    };
}

bool Archives::stop() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
    for (auto* thread : all_) thread->request_stop();
    const bool ended = std::ranges::all_of(all_, [&](const auto* thread) { return thread->await_end(deadline); });
    files_.revoke();
    return ended;
}

void Archives::archive_now(DataAccess::Archived done) {
    const auto gather = after_all(all_.size(), std::move(done));
    if (bucket_) bucket_->archive_now(gather);
    if (!local_) return;
    local_->archive_now([this, gather](const Result<Zxid>& outcome) {
        gather(outcome);
        if (forwarder_) forwarder_->archive_now(gather);
    });
}

std::optional<Zxid> Archives::zxid() const {
    std::optional lowest = kZxidUnknown;
    for (const auto* thread : all_) lowest = std::min(lowest, thread->zxid());
    return lowest;
}

ArchiveStats Archives::stats() const {
    ArchiveStats worst{.base_time_ms = INT64_MAX};
    for (const auto* thread : all_) {
        const auto one = thread->stats();
        const auto& longer = one.cause.empty() || one.failing_ms < worst.failing_ms ? worst : one;
        worst = ArchiveStats{std::max(worst.lag_ms, one.lag_ms),
                             std::min(worst.base_time_ms, one.base_time_ms),
                             worst.failures + one.failures,
                             worst.gaps + one.gaps,
                             longer.failing_ms,
                             longer.cause};
    }
    return worst;
}

}  // namespace zabd::server
