#include "storage/repair.hpp"

#include "storage/contents.hpp"
#include "storage/draft.hpp"
#include "storage/recovery.hpp"

#include <set>
#include <utility>

namespace zabd::storage {

namespace {

Result<void> rewrite(Draft draft, const IntactHistory& history, const Switch& switch_to) {
    Result<void> written;
    history.for_each_images([&](StateImages images) {
        if (!written) return;
        draft.put(std::move(images));
        written = draft.write();
    });
    if (written) ZABD_TRY(draft.commit(history.zxid, history.tail, switch_to));
    return written;
}

/// Discards an unfinished successor of ours. Any other may be a copy that somebody has moved here.
Result<std::set<Generation>> generations_to_keep(const Generations& generations, Generation own) {
    const auto segments = ZABD_TRY(count_segments(generations.files(), generations.layout().log(own + 1)));
    if (segments == 0) ZABD_TRY(generations.discard(own + 1));
    auto kept = ZABD_TRY(generations_in(generations.files(), generations.layout()));
    kept.insert(own);
    return kept;
}

}  // namespace

Result<std::optional<Metadata>> read_metadata(Volume& files, const Layout& layout) {
    const auto identity = ZABD_TRY(check_formats(files, layout));
    if (!identity) return std::nullopt;
    const auto file = ZABD_TRY(open_hard_state(files, layout));
    return Metadata{*identity, file->current()};
}

Result<std::filesystem::path> replace_generation(const Generations& generations, StoredHardState state,
                                                 const std::optional<IntactHistory>& history) {
    const auto own = state.generation;
    const auto former = ZABD_TRY(generations_to_keep(generations, own));
    const auto next = *former.rbegin() + 1;
    state.has_history = state.has_history && history;
    const auto switch_to = [&](Generation generation) -> Result<void> {
        for (const auto one : former) ZABD_TRY(generations.mark_for_quarantine(one));
        state.generation = generation;
        return write_hard_state(generations.files(), generations.layout().hard_state(), state);
    };
    const auto switched = history ? rewrite(Draft(generations, next), *history, switch_to) : switch_to(next);
    // The next attempt needs the space. But a write of the hard state may have reached the disk though it failed.
    if (!switched && state.generation != next) (void)generations.discard(next);
    ZABD_TRY(switched);
    ZABD_TRY(write_formats(generations.files(), generations.layout(), generations.identity(), state.has_tenants));
    for (const auto generation : former)
        if (generation != own) ZABD_TRY(generations.quarantine(generation));
    return generations.quarantine(own);  // last, because zabd recover reads the newest
}

}  // namespace zabd::storage
