// Creates a data directory from a state that comes from elsewhere. It appears complete or not at all.
//
// - ROOT is missing, or empty except for myid. Everything is built in ROOT/unfinished; the last step renames
//   ROOT/unfinished/zabd to ROOT/zabd. After a crash before that no server starts there, and the next attempt removes
//   the rest.
// - In an existing data directory the state becomes the next generation, and one write of the hard state switches to
//   it. The old log and checkpoint then go to quarantine, after a crash at the next start.
// - If root does this, the files go to the user of the service (data_owner.hpp).
//
// Threads   the caller's.
// Errors    ErrorKind::kBadConfig if ROOT holds anything else; those of DataDir and Draft. ROOT/unfinished is
//           emptied. It stays if it was there before or writing had begun, so that no server starts with nothing.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"
#include "base/state_images.hpp"
#include "storage/data_dir.hpp"
#include "storage/data_owner.hpp"
#include "storage/draft.hpp"
#include "storage/hard_state.hpp"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <vector>

namespace zabd::storage {

/// The part of the hard state that comes with the imported state.
struct ImportedEpochs {
    Epoch accepted_epoch = 0;
    Epoch current_epoch = 0;
    bool provisional = false;  // some transactions may never have been committed: no ensemble has confirmed them yet
    std::optional<std::uint64_t> ensemble{};  // its id, if the state begins a new one
    Lineage lineage{};
    std::chrono::seconds former_timeout{0};
    bool has_tenants = false;

    /// The hard state of a directory that had `former`, and now gets the state.
    [[nodiscard]] HardState applied_to(const HardState& former) const;
};

/// In a directory that is to get data, they suggest a mistyped path, unless zoo.cfg names it.
enum class OtherFiles : std::uint8_t { kRefuse, kTolerate };

class NewDirectory {
public:
    /// With kTolerate, call set_data_aside() first.
    static Result<std::unique_ptr<NewDirectory>> begin(const Layout& given, OtherFiles others = OtherFiles::kRefuse);
    /// For a data directory that may exist, and that no server uses.
    static Result<std::unique_ptr<NewDirectory>> replace(const Layout& layout, Report report = {});
    ~NewDirectory();

    /// The members that the directory has stored stay valid. Otherwise those of zoo.cfg count again.
    void keep_members() { keeps_members_ = true; }
    /// The caller creates this file. It gets the owner of the data.
    void add_file(const std::filesystem::path& path) { owner_.add(path); }
    Result<void> put(StateImages images);
    /// All images were put: they are the complete state at `zxid`.
    Result<void> finish(Zxid zxid, const ImportedEpochs& imported);
    /// After begin(): finish() leaves the last step, move_into_place(), to the caller.
    void defer_rename() { defers_rename_ = true; }
    Result<void> move_into_place();
    /// ROOT/unfinished stays even if nothing has been written.
    void keep_marker() { keeps_marker_ = true; }
    /// The id of the ensemble that the directory belongs to now.
    [[nodiscard]] std::optional<std::uint64_t> ensemble() const;
    /// After finish(): where the replaced data are. Empty: there were none.
    [[nodiscard]] const std::filesystem::path& quarantine() const { return quarantine_; }

private:
    explicit NewDirectory(const Layout& layout) : owner_(layout) {}
    Result<void> open(const Layout& layout, Report report);
    [[nodiscard]] Result<bool> replaces_data() const;

    DataOwner owner_;
    /// In which ROOT/unfinished is built, the dataDir last; none when replacing.
    std::vector<Layout> sides_;
    std::filesystem::path quarantine_;
    bool keeps_members_ = false;
    bool defers_rename_ = false;
    bool keeps_marker_ = false;  // ROOT/unfinished, after an error
    std::unique_ptr<DataDir> directory_;
    std::unique_ptr<HardStateFile> hard_state_;
    std::unique_ptr<Generations> generations_;
    std::unique_ptr<Draft> draft_;
};

/// Creates the directory if it is missing, and an empty Layout::unfinished() in it. Error if it holds anything else,
/// except for myid and the stray files of editors, file systems and ZooKeeper's scripts.
Result<void> prepare_empty_directory(const std::filesystem::path& root, OtherFiles others = OtherFiles::kRefuse);

/// Renames a stopped server's data, however corrupt, and ZooKeeper's. Returns all that any restore has set aside. From the first rename on,
/// no server starts there until a NewDirectory is finished. May be repeated after a crash.
Result<std::vector<std::filesystem::path>> set_data_aside(const Layout& layout);

}  // namespace zabd::storage
