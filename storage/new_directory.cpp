#include "storage/new_directory.hpp"

#include "storage/contents.hpp"
#include "storage/data_dir.hpp"
#include "storage/disk/file.hpp"
#include "storage/format_file.hpp"
#include "storage/origin.hpp"
#include "storage/recovery.hpp"
#include "storage/zookeeper/directory.hpp"
#include "storage/zookeeper_fence.hpp"
#include "wire/ensemble_key.hpp"

#include <fnmatch.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <system_error>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

namespace {

/// After a crash between the two last renames, only the log of the unfinished directory is in its place.
Result<void> undo_log_rename(const Layout& layout) {
    auto& files = real_file_system();
    const auto unfinished = read_identity(files, layout.unfinished());
    const auto in_place = read_identity(files, layout.log_side());
    if (!unfinished || !in_place || !*unfinished || *unfinished != *in_place) return {};  // no proof that it is ours
    ZABD_TRY(files.make_directory(layout.unfinished().log_root()));
    return files.rename(layout.log_home(), layout.unfinished().log_home());
}

/// Whether a directory with this entry still counts as empty. Any other file suggests a mistyped path.
bool is_stray(const fs::path& entry) {
    constexpr std::array kPatterns{"lost+found", ".*", "*~", "#*#", "*.bak", "*.tmp", "*.pid"};
    const auto name = entry.filename();
    if (name == kZookeeperVersion) return !holds_data(real_file_system(), entry).value_or(true);
    if (std::error_code ignored; fs::is_directory(fs::symlink_status(entry, ignored)) && fs::is_empty(entry, ignored))
        return true;
    return std::ranges::any_of(kPatterns,
                               [&](const char* pattern) { return ::fnmatch(pattern, name.c_str(), 0) == 0; });
}

}  // namespace

Result<void> prepare_empty_directory(const fs::path& root, OtherFiles others) {
    std::error_code error;
    fs::create_directories(root, error);
    if (error) return std::unexpected(system_error(error.value(), root, "create the directory"));
    const auto names = ZABD_TRY(real_file_system().list(root));
    const auto unfinished = Layout(root).unfinished().root();
    for (const auto& name : names) {
        if (others == OtherFiles::kTolerate) break;
        // A member has its myid before there are data.
        if (name == unfinished.filename() || name == "myid" || is_stray(root / name)) continue;
        return failure(ErrorKind::kBadConfig, root.string() + ": is not empty (" + name +
                                                  "): choose an empty directory, or one that does not exist yet");
    }
    // The directory itself stays all the time, so that no server starts here.
    ZABD_TRY(real_file_system().make_directory(unfinished));
    const auto left = ZABD_TRY(real_file_system().list(unfinished));
    for (const auto& name : left) ZABD_TRY(real_file_system().remove_tree(unfinished / name));
    return real_file_system().sync_directory(root);
}

Result<std::vector<fs::path>> set_data_aside(const Layout& layout) {
    auto& files = real_file_system();
    for (const auto& side : layout.sides()) ZABD_TRY(check_unlocked(side));
    if (layout.is_split()) ZABD_TRY(undo_log_rename(layout));
    const auto is_there = [&](const fs::path& path) { return files.exists(path).value_or(true); };
    // ZooKeeper's go first, or a server would migrate them again.
    std::vector<fs::path> entries{layout.log_root() / kZookeeperVersion, layout.root() / kZookeeperVersion,
                                  layout.migration_marker(), layout.log_home(), layout.home()};
    std::erase_if(entries, std::not_fn(is_there));
    std::erase_if(entries,
                  [](const fs::path& entry) { return entry.filename() == kZookeeperVersion && is_stray(entry); });
    if (!entries.empty()) ZABD_TRY(files.make_directories(layout.unfinished().root()));
    std::uint64_t number = 1;
    const auto is_taken = [&](const fs::path& entry) {
        return files.exists(Layout::before_restore(entry, number)).value_or(false);
    };
    while (std::ranges::any_of(entries, is_taken)) ++number;
    for (const auto& entry : entries) {
        if (!is_there(entry)) continue;  // both roots are the same
        ZABD_TRY(files.rename(entry, Layout::before_restore(entry, number)));
        ZABD_TRY(files.sync_directory(entry.parent_path() / "."));
    }
    ZABD_TRY(fence_former_zookeeper(layout));
    std::vector<fs::path> aside;
    for (const auto& side : layout.sides()) {
        const auto names = ZABD_TRY(files.list_if_present(side.root()));
        for (const auto& name : names)
            if (Layout::is_before_restore(name)) aside.push_back(side.root() / name);
    }
    return aside;
}

HardState ImportedEpochs::applied_to(const HardState& former) const {
    HardState state{.accepted_epoch = std::max(accepted_epoch, former.accepted_epoch),
                    .current_epoch = current_epoch,
                    .secret = former.secret,
                    .provisional = provisional,
                    .members = former.members,
                    .lineage = lineage,
                    .former_timeout = former_timeout,
                    .has_tenants = has_tenants};
    state.has_history = true;
    if (ensemble) wire::mark_as_new(state.secret, *ensemble);
    return state;
}

NewDirectory::~NewDirectory() {
    draft_.reset();
    if (directory_) (void)owner_.apply();  // for the quarantine, and for what a failure has left
    for (const auto& side : sides_)        // the next attempt removes what remains
        (void)real_file_system().remove_tree(keeps_marker_ ? side.unfinished().home() : side.unfinished().root());
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::begin(const Layout& given, OtherFiles others) {
    std::error_code error;
    const auto home = fs::weakly_canonical(given.home(), error);
    const auto layout = !error && home == fs::weakly_canonical(given.log_home(), error) ? Layout(given.root()) : given;
    if (layout.is_split()) ZABD_TRY(undo_log_rename(layout));
    std::unique_ptr<NewDirectory> made(new NewDirectory(layout));
    const bool was_marked = ZABD_TRY(real_file_system().exists(layout.unfinished().root()));
    made->keeps_marker_ = was_marked;
    for (const auto& side : layout.sides()) {
        ZABD_TRY(prepare_empty_directory(side.root(), others));
        made->sides_.insert(made->sides_.begin(), side);
    }
    const auto opened = made->open(layout.unfinished(), {});
    made->keeps_marker_ = was_marked || !opened;
    if (!opened) return std::unexpected(opened.error());
    return made;
}

Result<std::unique_ptr<NewDirectory>> NewDirectory::replace(const Layout& layout, Report report) {
    std::unique_ptr<NewDirectory> made(new NewDirectory(layout));
    ZABD_TRY(made->open(layout, std::move(report)));
    return made;
}

Result<void> NewDirectory::open(const Layout& layout, Report report) {
    directory_ = ZABD_TRY(DataDir::open(layout));
    hard_state_ = ZABD_TRY(open_hard_state(real_file_system(), directory_->layout()));
    generations_ = std::make_unique<Generations>(real_file_system(), directory_->layout(), directory_->identity(),
                                                 GenerationOptions{.report = std::move(report)});
    const auto valid = hard_state_->current().generation;
    if (sides_.empty()) ZABD_TRY(generations_->remove_others(valid));
    draft_ = std::make_unique<Draft>(*generations_, sides_.empty() ? valid + 1 : valid);
    ZABD_TRY(draft_->write());
    return owner_.apply();  // so that the service can remove this generation if the command is killed
}

std::optional<std::uint64_t> NewDirectory::ensemble() const {
    return wire::ensemble_number(hard_state_->current().secret);
}

Result<void> NewDirectory::put(StateImages images) {
    draft_->put(std::move(images));
    if (draft_->wants_write()) keep_marker();
    return draft_->write();
}

Result<bool> NewDirectory::replaces_data() const {
    if (!sides_.empty()) return false;
    const auto& former = hard_state_->current();
    if (former.has_history) return true;
    const auto segments = ZABD_TRY(count_segments(real_file_system(), directory_->layout().log(former.generation)));
    return segments != 0;
}

Result<void> NewDirectory::finish(Zxid zxid, const ImportedEpochs& imported) {
    const auto former = hard_state_->current();
    if (former.current_epoch > imported.current_epoch)
        return failure(ErrorKind::kBadConfig,
                       directory_->layout().hard_state().string() + ": has a later epoch than the new state");
    keep_marker();
    const bool had_data = ZABD_TRY(replaces_data());
    const auto switch_to = [&](Generation generation) -> Result<void> {
        if (had_data) ZABD_TRY(generations_->mark_for_quarantine(former.generation));
        ZABD_TRY(owner_.apply());
        return hard_state_->save({imported.applied_to(former), generation});
    };
    ZABD_TRY(draft_->commit(zxid, {}, switch_to));
    ZABD_TRY(forget_origin(directory_->layout()));
    if (!keeps_members_)  // only now: the old history must never run with a different membership
        ZABD_TRY(hard_state_->forget_members());
    if (!had_data) return defers_rename_ ? Result<void>() : move_into_place();
    quarantine_ = ZABD_TRY(generations_->quarantine(former.generation));
    return {};
}

Result<void> NewDirectory::move_into_place() {
    for (const auto& side : sides_) {
        ZABD_TRY(real_file_system().rename(side.unfinished().home(), side.home()));
        std::error_code ignored;  // beside a format it means nothing
        fs::remove(side.unfinished().root(), ignored);
        ZABD_TRY(real_file_system().sync_directory(side.root()));
    }
    return {};
}

}  // namespace zabd::storage
