#include "storage/new_directory.hpp"

#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/data_dir.hpp"
#include "storage/disk/file.hpp"
#include "storage/generations.hpp"
#include "storage/log/log.hpp"
#include "wire/ensemble_key.hpp"

#include <algorithm>
#include <optional>
#include <system_error>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

/// After a crash between the two last renames, only the log of the unfinished directory is in its place.
Result<void> undo_log_rename(const fs::path& root, const fs::path& log_root) {
    const auto unfinished = identity_in_format(root / kUnfinishedDirectory).value_or(std::nullopt);
    if (!unfinished || identity_in_format(log_root).value_or(std::nullopt) != unfinished) return {};
    std::error_code ignored;  // the rename reports it
    fs::create_directory(log_root / kUnfinishedDirectory, ignored);
    return real_file_system().rename(log_root / "zabd", log_root / kUnfinishedDirectory / "zabd");
}

}  // namespace

Result<void> prepare_empty_directory(const fs::path& root) {
    std::error_code error;
    fs::create_directories(root, error);
    if (error) return std::unexpected(system_error(error.value(), root, "create the directory"));
    const auto names = ZABD_TRY(real_file_system().list(root));
    for (const auto& name : names) {
        // A member has its myid before there are data.
        if (name == kUnfinishedDirectory || name == "myid" || is_stray(root / name)) continue;
        return failure(ErrorKind::kBadConfig, root.string() + ": is not empty (" + name +
                                                  "): choose an empty directory, or one that does not exist yet");
    }
    // The directory itself stays all the time, so that no server starts here.
    const auto unfinished = root / kUnfinishedDirectory;
    fs::create_directory(unfinished, error);
    for (const auto& name : real_file_system().list(unfinished).value_or(std::vector<std::string>()))
        if (!error) fs::remove_all(unfinished / name, error);
    if (error) return std::unexpected(system_error(error.value(), unfinished, "make an empty directory"));
    return real_file_system().sync_directory(root);
}

HardState ImportedEpochs::applied_to(const HardState& former) const {
    HardState state{.accepted_epoch = std::max(accepted_epoch, former.accepted_epoch),
                    .current_epoch = current_epoch,
                    .secret = former.secret,
                    .provisional = provisional,
                    .members = former.members,
                    .lineage = lineage};
    state.has_history = true;
    if (ensemble) wire::mark_as_new(state.secret, *ensemble);
    return state;
}

NewDirectory::NewDirectory(DataOwner owner) : owner_(std::move(owner)), pending_(Zxid{}) {}

NewDirectory::~NewDirectory() {
    store_.reset();
    if (directory_) (void)owner_.apply();  // for the quarantine, and for what a failure has left
    std::error_code error;                 // the next attempt removes what remains
    for (const auto& root : roots_)
        fs::remove_all(keeps_marker_ ? root / kUnfinishedDirectory / "zabd" : root / kUnfinishedDirectory, error);
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::begin(const fs::path& root, const fs::path& log_root) {
    std::error_code error;
    const bool two_roots = !log_root.empty() &&
                           fs::weakly_canonical(root / "zabd", error) != fs::weakly_canonical(log_root / "zabd", error);
    if (two_roots) ZABD_TRY(undo_log_rename(root, log_root));
    std::unique_ptr<NewDirectory> made(new NewDirectory({root, two_roots ? log_root : root}));
    const bool was_marked = fs::exists(root / kUnfinishedDirectory, error);
    made->keeps_marker_ = was_marked;
    for (const auto& place : two_roots ? std::vector{root, log_root} : std::vector{root}) {
        ZABD_TRY(prepare_empty_directory(place));
        made->roots_.insert(made->roots_.begin(), place);
    }
    const auto opened = made->open(root / kUnfinishedDirectory, made->roots_.front() / kUnfinishedDirectory);
    made->keeps_marker_ = was_marked || !opened;
    if (!opened) return std::unexpected(opened.error());
    return made;
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::replace(const fs::path& root, const fs::path& log_root) {
    std::unique_ptr<NewDirectory> made(new NewDirectory({root, log_root}));
    ZABD_TRY(made->open(root, log_root));
    return made;
}

Result<void> NewDirectory::open(const fs::path& root, const fs::path& log_root) {
    directory_ = ZABD_TRY(DataDir::open(root, log_root));
    hard_state_ = ZABD_TRY(HardStateFile::open(real_file_system(), directory_->hard_state_path(), std::nullopt));
    if (roots_.empty()) {
        generation_ = hard_state_->current().generation + 1;
        ZABD_TRY(directory_->remove_other_generations(generation_ - 1));
        ZABD_TRY(directory_->make_generation(generation_));
    }
    CheckpointSummary nothing;
    store_ = ZABD_TRY(LmdbStore::open(
        {.directory = directory_->checkpoint_directory(generation_), .identity = directory_->identity(generation_)}, {},
        nothing));
    return owner_.apply();  // so that the service can remove this generation if the command is killed
}

std::optional<std::uint64_t> NewDirectory::ensemble() const {
    return wire::ensemble_number(hard_state_->current().secret);
}

Result<void> NewDirectory::put(StateImages images) {
    pending_.add(std::move(images));
    return pending_.bytes() < kBatchBytes ? Result<void>() : commit();
}

Result<void> NewDirectory::commit() {
    keeps_marker_ = true;
    if (pending_.empty()) return {};
    auto written = pending_.split();
    return store_->commit(written.batch());
}

Result<void> NewDirectory::finish(Zxid zxid, const ImportedEpochs& imported) {
    const auto& former = hard_state_->current();
    if (former.current_epoch > imported.current_epoch)
        return failure(ErrorKind::kBadConfig,
                       directory_->hard_state_path().string() + ": has a later epoch than the new state");
    return switch_to(zxid, imported.applied_to(former));
}

Result<void> NewDirectory::switch_to(Zxid zxid, HardState state) {
    ZABD_TRY(commit());
    store_.reset();
    const auto log_directory = directory_->log_directory(generation_);
    auto log = ZABD_TRY(Log::create({.directory = log_directory, .identity = directory_->identity(generation_)}, zxid));
    log.reset();
    ZABD_TRY(real_file_system().sync_directory(log_directory));
    const bool had_data = roots_.empty() && (hard_state_->current().has_history ||
                                             has_segment(directory_->log_directory(generation_ - 1)));
    if (had_data) ZABD_TRY(directory_->mark_for_quarantine(generation_ - 1));
    ZABD_TRY(owner_.apply());
    state.has_history = true;
    ZABD_TRY(hard_state_->save({std::move(state), generation_}));
    if (!keeps_members_)  // only now: the old history must never run with a different membership
        ZABD_TRY(hard_state_->forget_members());
    if (!had_data) return defers_rename_ ? Result<void>() : move_into_place();
    quarantine_ = ZABD_TRY(directory_->quarantine(generation_ - 1));
    return {};
}

Result<void> NewDirectory::move_into_place() {
    for (const auto& root : roots_) {
        const auto unfinished = root / kUnfinishedDirectory;
        ZABD_TRY(real_file_system().rename(unfinished / "zabd", root / "zabd"));
        std::error_code error;
        fs::remove(unfinished, error);
        ZABD_TRY(real_file_system().sync_directory(root));
    }
    return {};
}

}  // namespace zabd::storage
