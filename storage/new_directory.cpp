#include "storage/new_directory.hpp"

#include "storage/checkpoint/lmdb_store.hpp"
#include "storage/disk/file.hpp"
#include "storage/log/log.hpp"
#include "wire/ensemble_key.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

constexpr const char* kUnfinishedName = "unfinished";
/// lost+found: the directory is the root of a disk. myid: a member has it before there is data.
constexpr std::array<std::string_view, 2> kNamesAllowed{"lost+found", "myid"};

}  // namespace

Result<void> prepare_empty_directory(const fs::path& root, const fs::path& leftover) {
    std::error_code error;
    fs::create_directories(root, error);
    if (error) return std::unexpected(system_error(error.value(), root, "create the directory"));
    const auto names = real_file_system().list(root);
    if (!names) return std::unexpected(names.error());
    for (const auto& name : *names) {
        if (name == leftover || std::ranges::find(kNamesAllowed, name) != kNamesAllowed.end()) continue;
        return failure(ErrorKind::kBadConfig, root.string() + ": is not empty (" + name +
                                                  "): choose an empty directory, or one that does not exist yet");
    }
    fs::remove_all(root / leftover, error);
    if (error) return std::unexpected(system_error(error.value(), root / leftover, "remove"));
    return real_file_system().sync_directory(root);
}

NewDirectory::NewDirectory() : pending_(Zxid{}) {}

NewDirectory::~NewDirectory() {
    store_.reset();
    std::error_code error;  // the next attempt removes what remains
    for (const auto& root : roots_) fs::remove_all(root / kUnfinishedName, error);
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::begin(const fs::path& root, const fs::path& log_root) {
    if (auto cleared = prepare_empty_directory(root, kUnfinishedName); !cleared)
        return std::unexpected(cleared.error());
    std::unique_ptr<NewDirectory> made(new NewDirectory);
    if (std::error_code error; !log_root.empty() && !fs::equivalent(root, log_root, error)) {
        if (auto cleared = prepare_empty_directory(log_root, kUnfinishedName); !cleared)
            return std::unexpected(cleared.error());
        made->roots_.push_back(log_root);
    }
    made->roots_.push_back(root);
    if (auto opened = made->open(root / kUnfinishedName, made->roots_.front() / kUnfinishedName); !opened)
        return std::unexpected(opened.error());
    return made;
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::replace(const fs::path& root, const fs::path& log_root) {
    std::unique_ptr<NewDirectory> made(new NewDirectory);
    if (auto opened = made->open(root, log_root); !opened) return std::unexpected(opened.error());
    return made;
}

Result<void> NewDirectory::open(const fs::path& root, const fs::path& log_root) {
    auto directory = DataDir::open(root, log_root);
    if (!directory) return std::unexpected(directory.error());
    directory_ = std::move(*directory);
    auto hard_state = HardStateFile::open(real_file_system(), directory_->hard_state_path(), std::nullopt);
    if (!hard_state) return std::unexpected(hard_state.error());
    hard_state_ = std::move(*hard_state);
    if (roots_.empty()) {
        generation_ = hard_state_->current().generation + 1;
        if (auto cleared = directory_->remove_other_generations(generation_ - 1); !cleared) return cleared;
        if (auto made = directory_->make_generation(generation_); !made) return made;
    }
    CheckpointSummary nothing;
    auto store = LmdbStore::open(
        {.directory = directory_->checkpoint_directory(generation_), .identity = directory_->identity(generation_)}, {},
        nothing);
    if (!store) return std::unexpected(store.error());
    store_ = std::move(*store);
    return {};
}

std::optional<std::uint64_t> NewDirectory::ensemble() const {
    return wire::ensemble_number(hard_state_->current().secret);
}

Result<void> NewDirectory::put(StateImages images) {
    pending_.add(std::move(images));
    return pending_.bytes() < kBatchBytes ? Result<void>() : commit();
}

Result<void> NewDirectory::commit() {
    if (pending_.empty()) return {};
    auto written = pending_.split();
    return store_->commit(written.batch());
}

Result<void> NewDirectory::finish(Zxid zxid, const ImportedEpochs& brought) {
    if (auto written = commit(); !written) return written;
    store_.reset();
    const auto log_directory = directory_->log_directory(generation_);
    auto log = Log::create({.directory = log_directory, .identity = directory_->identity(generation_)}, zxid);
    if (!log) return std::unexpected(log.error());
    log->reset();
    if (auto synced = real_file_system().sync_directory(log_directory); !synced) return synced;
    const bool had_history = hard_state_->current().has_history;
    if (had_history)
        if (auto marked = directory_->mark_for_quarantine(generation_ - 1); !marked) return marked;
    if (auto switched = switch_hard_state(brought); !switched) return switched;
    if (!had_history) return move_into_place();
    auto moved = directory_->quarantine(generation_ - 1);
    if (!moved) return std::unexpected(moved.error());
    quarantine_ = std::move(*moved);
    return {};
}

Result<void> NewDirectory::switch_hard_state(const ImportedEpochs& brought) {
    StoredHardState state;
    state.secret = hard_state_->current().secret;
    state.members = hard_state_->current().members;
    if (brought.ensemble) wire::mark_as_new(state.secret, *brought.ensemble);
    state.accepted_epoch = std::max(brought.accepted_epoch, hard_state_->current().accepted_epoch);
    state.current_epoch = brought.current_epoch;
    state.provisional = brought.provisional;
    state.has_history = true;
    state.generation = generation_;
    if (hard_state_->current().current_epoch > state.current_epoch)
        return failure(ErrorKind::kBadConfig,
                       directory_->hard_state_path().string() + ": has a later epoch than the new state");
    if (auto saved = hard_state_->save(state); !saved || keeps_members_) return saved;
    return hard_state_->forget_members();  // only now: the former history must never go by other members
}

Result<void> NewDirectory::move_into_place() {
    for (const auto& root : roots_) {
        const auto unfinished = root / kUnfinishedName;
        if (auto moved = real_file_system().rename(unfinished / "zabd", root / "zabd"); !moved) return moved;
        std::error_code error;
        fs::remove(unfinished, error);
        if (auto synced = real_file_system().sync_directory(root); !synced) return synced;
    }
    return {};
}

}  // namespace zabd::storage
