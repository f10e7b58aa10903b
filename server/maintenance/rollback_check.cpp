#include "server/maintenance/rollback_check.hpp"

#include "server/config/stored_members.hpp"
#include "server/data/archive_stores.hpp"
#include "server/system/server_log.hpp"
#include "storage/backup/catalog.hpp"
#include "storage/backup/destination.hpp"
#include "storage/backup/forks.hpp"
#include "zab/branches.hpp"
#include "zab/ensemble_id.hpp"

#include <algorithm>
#include <thread>

namespace zabd::server {
namespace {

constexpr std::chrono::seconds kArchiveWaitMax{2};

bool was_written_alone(const backup::FileTimelines::value_type& file) {
    const auto& [name, timelines] = file;
    const auto* writer = zab::find_writer(timelines, name.zxid);
    return writer != nullptr && writer->alone;
}

}  // namespace

RollbackCheck::RollbackCheck(const Config& config)
    : config_(config), deadline_(std::chrono::steady_clock::now() + kArchiveWaitMax) {
    if (config.backup.archive_directory.empty()) return;
    std::packaged_task<std::shared_ptr<const backup::Catalog>()> task([directory = config.backup.archive_directory] {
        const auto store = std::make_shared<backup::DirectoryStore>(storage::real_file_system(), directory);
        const auto both =
            std::make_shared<std::pair<decltype(store), Result<backup::Catalog>>>(store, backup::Catalog::open(*store));
        return std::shared_ptr<const backup::Catalog>(both, both->second ? &*both->second : nullptr);
    });
    reading_ = task.get_future();
    std::thread(std::move(task)).detach();
}

void RollbackCheck::await_catalog() {
    auto reading = std::move(reading_);
    if (!reading.valid()) return;
    if (reading.wait_until(deadline_) == std::future_status::ready) {
        catalog_ = reading.get();
    } else {
        log_warning("{}: could not be read within {} s, so this start does not check for rolled-back data",
                    config_.backup.archive_directory.string(), kArchiveWaitMax.count());
    }
}

std::vector<Branch> RollbackCheck::archived_branches(const HardState& state, Zxid last) {
    const auto history = zab::lineage_of(state, last).id;
    if (!config_.backup.archives() || history == HistoryId::kNone) return {};
    await_catalog();
    auto files = catalog_ ? catalog_->headers_read(history) : backup::FileTimelines();
    for (const auto file : {storage::SideFile::kArchivePosition, storage::SideFile::kStorePosition}) {
        const auto position = backup::Position::read(storage::real_file_system(), config_.layout().file(file));
        if (position && position->history == history) files.try_emplace(position->file, position->timelines);
    }
    // A member that was started alone must not keep the healthy majority from serving.
    if (!votes_alone(config_, state.members)) std::erase_if(files, was_written_alone);
    std::vector<Branch> ends;
    for (auto& branch : backup::branches_in(files)) ends.push_back(std::move(branch.end));
    return ends;
}

Zxid RollbackCheck::highest_archived() {
    await_catalog();
    return catalog_ ? catalog_->files().rbegin()->first.zxid : highest_in_bucket();
}

Zxid RollbackCheck::highest_in_bucket() const {
    if (config_.backup.archive_store.empty()) return {};
    log_info("looking for an earlier history in {}", config_.backup.archive_store);
    std::atomic<bool> overdue = false;
    auto listing = std::async(std::launch::async, [&] { return open_bucket(config_, overdue)->list(); });
    overdue = listing.wait_for(std::chrono::minutes(1)) == std::future_status::timeout;
    auto names = listing.get();
    if (!names) log_warning("cannot look for an earlier history: {}", names.error().where);
    return backup::Listing::of(std::move(names).value_or(std::vector<std::string>())).highest().value_or(Zxid{});
}

Result<void> RollbackCheck::check_sole_voter(const HardState& state, Zxid last) {
    if (!votes_alone(config_, state.members)) return {};
    const auto why =
        zab::why_behind_archive(backup::committed_branch(state.timelines, last), archived_branches(state, last));
    if (why.empty()) return {};
    return failure(
        ErrorKind::kUnsupported,
        config_.data_dir.string() + ": " + why +
            ". So it is an old copy (stale), or has lost the end of its log. Use zabd restore to get the archive's "
            "state, or zabd recover to continue with this one as a new history");
}

}  // namespace zabd::server
