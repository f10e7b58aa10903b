#include "storage/generations.hpp"

#include "storage/checkpoint/spare_directory.hpp"
#include "storage/contents.hpp"

#include <algorithm>
#include <array>
#include <vector>

namespace zabd::storage {

namespace {

struct DirectoryMove {
    std::filesystem::path from;
    std::filesystem::path to;
};

std::array<DirectoryMove, 3> moves_of(Generation generation, const Layout& from, const Layout& to) {
    return {{{from.log(generation), to.log(generation)},
             {from.checkpoint(generation), to.checkpoint(generation)},
             {from.stable_checkpoint(generation), to.stable_checkpoint(generation)}}};
}

/// An empty quarantine is reused, because an attempt may create it and then run out of space. So is one to which these
/// moves have begun, unless they would overwrite a file.
Result<bool> quarantine_is_usable(Volume& files, const std::array<DirectoryMove, 3>& moves) {
    bool empty = true;
    bool begun = false;
    for (const auto& [from, to] : moves) {
        const auto entries = ZABD_TRY(files.list_if_present(to.parent_path()));
        empty = empty && entries.empty();
        if (!std::ranges::binary_search(entries, to.filename().string())) continue;
        begun = true;
        const auto left = ZABD_TRY(files.list_if_present(from));
        const auto moved = ZABD_TRY(files.list_if_present(to));
        if (std::ranges::any_of(left, [&](const auto& name) { return std::ranges::binary_search(moved, name); }))
            return false;
    }
    return empty || begun;
}

Result<Layout> choose_quarantine(Volume& files, const Layout& layout, Generation generation) {
    for (std::uint64_t number = 1;; ++number) {
        const bool usable =
            ZABD_TRY(quarantine_is_usable(files, moves_of(generation, layout, layout.quarantine(number))));
        if (usable) return layout.quarantine(number);
    }
}

}  // namespace

LogOptions Generations::log_options(Generation generation) const {
    auto options = options_.log;
    options.directory = layout_.log(generation);
    options.identity = identity_ + generation;
    options.files = files_;
    return options;
}

CheckpointOptions Generations::checkpoint_options(Generation generation) const {
    return {.directory = layout_.checkpoint(generation),
            .identity = identity_ + generation,
            .stable = {.directory = layout_.stable_checkpoint(generation),
                       .log_directory = layout_.log(generation),
                       .segment_bytes = options_.log.segment_bytes}};
}

Result<std::unique_ptr<CheckpointStore>> Generations::open_checkpoint(Generation generation,
                                                                      const CheckpointVisitor& visitor,
                                                                      CheckpointSummary& summary) const {
    ZABD_TRY(files_->make_directories(layout_.log(generation)));
    ZABD_TRY(files_->make_directories(layout_.checkpoint(generation)));
    return options_.open_checkpoint(checkpoint_options(generation), visitor, summary);
}

Result<void> Generations::sync_names() const {
    for (const auto& side : layout_.sides()) ZABD_TRY(files_->sync_directory(side.home()));
    return {};
}

Result<void> Generations::remove_others(Generation valid) const {
    auto others = ZABD_TRY(generations_in(*files_, layout_));
    others.erase(valid);
    // A repair may have been killed after it renamed the hard state. A power cut would then bring the old one back.
    if (!others.empty()) ZABD_TRY(files_->sync_directory(layout_.home()));
    for (const auto other : others) {
        if (other > valid) {
            ZABD_TRY(discard(other));
            continue;
        }
        const bool marked = ZABD_TRY(files_->exists(layout_.quarantine_mark(other)));
        if (marked) ZABD_TRY(quarantine(other));
        ZABD_TRY(remove(other, "generation " + std::to_string(valid) + " has replaced it"));
    }
    return sync_names();
}

Result<void> Generations::discard(Generation generation) const { return remove(generation, "it never came into use"); }

Result<void> Generations::remove(Generation generation, const std::string& why) const {
    const auto checkpoint = layout_.checkpoint(generation);
    for (const auto& directory :
         {layout_.log(generation), checkpoint, spare_of(checkpoint), layout_.stable_checkpoint(generation)}) {
        const bool there = ZABD_TRY(files_->exists(directory));
        if (!there) continue;
        ZABD_TRY(files_->remove_tree(directory));
        report("removed " + directory.string() + ": " + why);
    }
    return {};
}

Result<void> Generations::mark_for_quarantine(Generation generation) const {
    return replace_file(*files_, layout_.quarantine_mark(generation), "");
}

Result<std::filesystem::path> Generations::quarantine(Generation generation) const {
    const auto target = ZABD_TRY(choose_quarantine(*files_, layout_, generation));
    std::vector<DirectoryMove> moves;
    for (const auto& move : moves_of(generation, layout_, target)) {
        const bool there = ZABD_TRY(files_->exists(move.from));
        if (there) moves.push_back(move);
    }
    // Everything that needs space comes first, so that a full disk does not separate the log from its checkpoint.
    for (const auto& move : moves) ZABD_TRY(files_->make_directories(move.to.parent_path()));
    ZABD_TRY(sync_names());
    for (const auto& [from, to] : moves) {
        ZABD_TRY(files_->move_directory(from, to));
        report("moved " + from.string() + " to " + to.string());
        ZABD_TRY(files_->sync_directory(to.parent_path()));
        ZABD_TRY(files_->sync_directory(from.parent_path()));
    }
    // A missing log may come back with its disk. Then the mark keeps it from being removed.
    const auto segments = count_segments(*files_, target.log(generation)).value_or(0);
    if (segments != 0) (void)files_->remove(layout_.quarantine_mark(generation));  // if it stays, it moves nothing
    return target.home();
}

}  // namespace zabd::storage
