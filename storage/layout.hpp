// The names of everything in a data directory. No other file spells them.
//
//   DIR/zabd/format        the format's version, what this directory holds, and its identity (format_file.hpp)
//   DIR/zabd/lock          locked with flock while the process lives
//   DIR/zabd/hard-state    epochs, generation and the key of session passwords; `members` belongs to it
//   DIR/zabd/origin        when it and the symbolic link origin-link were made, which a file copy changes (origin.hpp)
//   DIR/zabd/log/          segments; log.G with generation G > 0
//   DIR/zabd/checkpoint/   LMDB; checkpoint.G likewise
//   DIR/zabd/stable/       an older checkpoint that is never changed in place; stable.G likewise
//   DIR/zabd/running.log   there while a server has the directory open, and after its crash (file_copy.hpp)
//   DIR/zabd/keep          keep.G likewise: that generation goes to quarantine once it is replaced
//   DIR/zabd/quarantine-N/ a former log and checkpoint
//   DIR/zabd.before-restore-N/  the former zabd/, which a restore has set aside
//   DIR/unfinished/        a data directory that is being built (new_directory.hpp)
//
// With a dataLogDir, logs and their quarantines are there, beside a format, a lock and an origin of its own. Unknown files are
// ignored, because later versions may add more.
//
// Effects   none. Nothing here asks the disk.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::storage {

/// Numbers each pair of log and checkpoint. The pair of the hard state's generation is the valid one.
using Generation = std::uint64_t;

/// What other parts of the server keep in DIR/zabd. No recovery needs it.
enum class SideFile : std::uint8_t {
    kArchiveOutbox,
    kArchivePosition,
    kArchiveQueue,
    kFounder,  // of `zabd join`: while empty, this member founds an ensemble if all other voters are empty too
    kLastBackup,
    kLastBackupBegun,
    kMetricsHistory,
    kOperatorToken,
    kRestoreNote,
    kSlowRequests,
    kStoreDownloads,
    kStoreOutbox,
    kStorePosition,
};

class Layout {
public:
    using Path = std::filesystem::path;

    /// The dataDir and the dataLogDir. An empty `log_root` means `root`.
    explicit Layout(const Path& root, const Path& log_root = {});
    /// For directories that have log and checkpoint right in them, such as a quarantine.
    [[nodiscard]] static Layout of_homes(const Path& home, const Path& log_home);

    /// As they were given.
    [[nodiscard]] const Path& root() const { return root_; }
    [[nodiscard]] const Path& log_root() const { return log_root_; }
    /// DIR/zabd in each of them.
    [[nodiscard]] const Path& home() const { return home_; }
    [[nodiscard]] const Path& log_home() const { return log_home_; }
    /// By their names, the log has a directory of its own.
    [[nodiscard]] bool is_split() const { return home_ != log_home_; }
    /// The dataLogDir alone.
    [[nodiscard]] Layout log_side() const;
    /// This, and log_side() if is_split(). Each has its root, home, format and lock.
    [[nodiscard]] std::vector<Layout> sides() const;

    [[nodiscard]] Path format() const;
    [[nodiscard]] Path lock() const;
    [[nodiscard]] Path origin() const { return home_ / "origin"; }
    [[nodiscard]] Path origin_link() const { return home_ / "origin-link"; }
    [[nodiscard]] Path hard_state() const;
    [[nodiscard]] Path members() const { return members_beside(hard_state()); }
    [[nodiscard]] static Path members_beside(const Path& hard_state);
    [[nodiscard]] static Path format_beside(const Path& hard_state) { return hard_state.parent_path() / "format"; }
    [[nodiscard]] Path log(Generation generation) const;
    [[nodiscard]] Path checkpoint(Generation generation) const;
    [[nodiscard]] Path stable_checkpoint(Generation generation) const;
    [[nodiscard]] Path running_mark() const;
    [[nodiscard]] Path quarantine_mark(Generation generation) const;
    [[nodiscard]] Layout quarantine(std::uint64_t number) const;
    [[nodiscard]] Layout unfinished() const;
    /// The new name of an entry of a root that a restore sets aside.
    [[nodiscard]] static Path before_restore(const Path& entry, std::uint64_t number);
    [[nodiscard]] static bool is_before_restore(std::string_view name);
    [[nodiscard]] Path file(SideFile file) const;
    /// Marks an in-place migration, so ZooKeeper's files may be there too (server/convert/in_place_migration.hpp).
    [[nodiscard]] Path migration_marker() const;
    /// Where `zabd join` keeps the data of the package's standalone server. It may append to the name.
    [[nodiscard]] Path retired_standalone() const { return home_.string() + ".standalone"; }
    /// With this file an operator declares that an empty server belongs to a new ensemble, as with ZooKeeper.
    [[nodiscard]] Path initialize_file() const;

    // For an entry of a home: the number of a log or checkpoint, or of a quarantine. nullopt: it is none.
    [[nodiscard]] static std::optional<Generation> generation_of(std::string_view name);
    [[nodiscard]] static std::optional<std::uint64_t> quarantine_of(std::string_view name);

private:
    Path root_;
    Path log_root_;
    Path home_;
    Path log_home_;
};

}  // namespace zabd::storage
