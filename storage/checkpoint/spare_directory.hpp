// The spare directory beside a checkpoint's: `checkpoint.tmp` for `checkpoint`. A rewrite builds its copy there, and
// then the two exchange their names.
//
// Why       data.mdb and head are valid only together. Two renames would leave a moment in which they do not match.
// Rules     No start reads the spare directory. It has an unfinished copy or the former checkpoint, and may be removed
//           once its parent has been synced: before that, a power loss could undo an exchange.
// Errors    ErrorKind::kNoSpace, ErrorKind::kIo.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <filesystem>
#include <string_view>

namespace zabd::storage {

inline constexpr std::string_view kSpareSuffix = ".tmp";

[[nodiscard]] std::filesystem::path spare_of(const std::filesystem::path& checkpoint);
/// Whether there is certainly one to remove.
[[nodiscard]] bool has_spare(const std::filesystem::path& checkpoint);

/// Creates it empty, with the permissions of `checkpoint`. Refuses if `checkpoint` is a symbolic link, because the
/// exchange would move the data to another place.
Result<void> make_spare(const std::filesystem::path& checkpoint);
/// Exchanges the two names in one step. It is durable when the parent has been synced. After an error nothing has
/// changed.
Result<void> exchange_with_spare(const std::filesystem::path& checkpoint);

enum class SpareRemoval {
    kDone,
    kPartly,
    kInUse,  // data.mdb is open, in this process or another; nothing was changed
};
/// Frees a slice of data.mdb, or removes all if little is left. Freeing gigabytes at once would hold up the journal of
/// the file system, and with it the log.
Result<SpareRemoval> remove_slice_of_spare(const std::filesystem::path& checkpoint);
/// For a start, which may need the space: removes all of it now if the disk has less than `bytes_free_min`.
void remove_spare_if_space_is_short(const std::filesystem::path& checkpoint, std::uint64_t bytes_free_min);

}  // namespace zabd::storage
