#include "storage/salvageable_files.hpp"

#include "storage/contents.hpp"
#include "storage/data_dir.hpp"
#include "storage/format_file.hpp"
#include "storage/generations.hpp"
#include "storage/hard_state.hpp"

namespace zabd::storage {

namespace {

Result<std::filesystem::path> home_or_root(const Layout& side) {
    const auto kind = ZABD_TRY(real_file_system().kind_of(side.home()));
    return kind == EntryKind::kDirectory ? side.home() : side.root();
}

Result<StoredHardState> salvage_hard_state(const Layout& layout, std::optional<Generation> newest) {
    const auto path = layout.hard_state();
    const bool there = ZABD_TRY(real_file_system().exists(path));
    if (!there) return failure(ErrorKind::kCorrupt, path.string() + ": is missing");
    const auto found = ZABD_TRY(read_hard_state(real_file_system(), path));
    if (found.may_be_outdated && newest > found.newest.state.generation)
        return failure(ErrorKind::kCorrupt, path.string() + ": corrupt: it is older than the log");
    return found.newest.state;
}

}  // namespace

Result<std::optional<SalvageableFiles>> find_salvageable_files(const Layout& place) {
    auto& files = real_file_system();
    const auto home = ZABD_TRY(home_or_root(place));
    const auto log_home = ZABD_TRY(home_or_root(place.log_side()));
    const auto layout = Layout::of_homes(home, log_home);
    const auto present = ZABD_TRY(generations_in(files, layout));
    if (present.empty()) return std::nullopt;
    ZABD_TRY(check_unlocked(layout));
    const auto identity = read_identity(files, layout);
    if (!identity && identity.error().code != ErrorKind::kCorrupt) return std::unexpected(identity.error());
    const auto newest = ZABD_TRY(newest_with_log(files, layout));
    const auto state = salvage_hard_state(layout, newest);
    if (!state && !is_damage(state.error())) return std::unexpected(state.error());

    const auto generation = state ? state->generation : newest.value_or(*present.rbegin());
    SalvageableFiles salvaged{.checkpoint = layout.checkpoint(generation),
                              .stable_checkpoint = layout.stable_checkpoint(generation),
                              .log = layout.log(generation),
                              .hard_state = state};
    if (const auto number = identity.value_or(std::nullopt))
        salvaged.identity = Generations(files, layout, *number).log_options(generation).identity;
    return salvaged;
}

}  // namespace zabd::storage
