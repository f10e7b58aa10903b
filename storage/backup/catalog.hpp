// The files of a backup or an archive, and the histories that they belong to.
//
// Effects   lists the directory. Reads the headers of the bases, of the first and last file that a member wrote in an
//           epoch, and of neighbours whose times run against their zxids; all of that epoch only if these name
//           different histories. Changes nothing.
// Errors    ErrorKind::kBadConfig if there is no such archive; those of FileReader.
//
// - Each branch of a forked history counts as a history, and includes the files from before the fork. Branches are
//   exact only if all headers were read, which LiveArchive ensures.
// - Files without an id belong to the history whose logs continue them, or that follows them and was not restored.
//   Otherwise they count as a history for each thousand epochs, because a restore by 0.2.0 skips as many.
#pragma once

#include "storage/backup/file_reader.hpp"
#include "storage/backup/forks.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <type_traits>
#include <vector>

namespace zabd::backup {

struct HistoryFiles {
    Lineage lineage;                        // has a synthetic id if no file has one
    std::vector<Name> names;                // in order; at least one
    TimelineId branch = TimelineId::kNone;  // set if the history has forked

    [[nodiscard]] bool forked() const { return branch != TimelineId::kNone; }
    /// What --history takes.
    [[nodiscard]] HistoryId id() const { return forked() ? static_cast<HistoryId>(branch) : lineage.id; }
    /// What a restore stores as the parent.
    [[nodiscard]] HistoryId real_id() const;
    /// One line for the operator.
    [[nodiscard]] std::string text() const;
};

struct CatalogOptions {
    bool all_headers = false;
    bool awaits_copies = false;  // a file that another program is still writing is opened when it is complete
};

class Catalog {
public:
    /// `place`: a directory, or a single base of any name.
    static Result<Catalog> open(storage::FileSystem& files, const std::filesystem::path& place,
                                CatalogOptions options = {});

    [[nodiscard]] const std::filesystem::path& place() const { return place_; }
    /// Never empty.
    [[nodiscard]] const std::map<Name, std::filesystem::path>& files() const { return paths_; }
    [[nodiscard]] Result<FileReader> reader(const Name& name) const;
    /// Only adds to headers_read().
    void read_header(const Name& name) const;
    /// Whether the file was removed after open() listed it. May list the directory again.
    [[nodiscard]] bool was_removed(const Name& name) const;
    /// Lists the directory again. True if a file is gone, or if the first listing missed a file that appeared while it
    /// ran.
    [[nodiscard]] bool is_outdated() const;

    /// Ordered by their first zxids; the branches of one history are neighbours.
    [[nodiscard]] const std::vector<HistoryFiles>& histories() const { return histories_; }
    /// Returns one branch, unless the history has forked or has no file here.
    [[nodiscard]] std::vector<const HistoryFiles*> branches_of(HistoryId id) const;
    /// Looks up a history id or a timeline id. This and parent_of() return nullptr if no branch or several branches
    /// match.
    [[nodiscard]] const HistoryFiles* find(HistoryId id) const;
    [[nodiscard]] const HistoryFiles* parent_of(const HistoryFiles& child) const;
    /// The files whose transactions a server has. The id of its history may be none.
    [[nodiscard]] std::optional<HistoryFiles> files_of(const Lineage& lineage, const Branch& own) const;
    /// The branches that include this file: several if it was written before a fork.
    [[nodiscard]] std::vector<const HistoryFiles*> branches_with(const Name& name) const;

    /// These two also know the headers that reader() has read since open().
    [[nodiscard]] FileTimelines headers_read(HistoryId id) const;
    [[nodiscard]] bool has_seen_fork() const;

private:
    class Classifier;
    Catalog(storage::FileSystem& files, std::filesystem::path place, CatalogOptions options)
        : files_(&files), place_(std::move(place)), options_(options) {}

    [[nodiscard]] FileTimelines timelines_of(const std::vector<Name>& names) const;
    void add_branches(HistoryFiles history);

    storage::FileSystem* files_;
    std::filesystem::path place_;
    CatalogOptions options_;
    std::map<Name, std::filesystem::path> paths_;
    std::vector<HistoryFiles> histories_;
    std::map<HistoryId, HistoryId> aliases_;  // to the id in histories_; several may lead to one
    mutable FileTimelines headers_read_;
    mutable std::set<Name> removed_;
};

/// Reads an archive that servers may write to meanwhile, and that may have forked.
///
/// - If the work fails and the listing was out of date, it is repeated with a new catalog.
/// - A catalog guesses the branch of a file whose header it has not read. If any header shows a fork, including one
///   that `work` has read, `work` runs with a catalog that has read all headers.
///
/// Errors    those of Catalog::open().
struct LiveArchive {
    storage::FileSystem& files;
    std::filesystem::path place;
    CatalogOptions options{};
    std::optional<HistoryId> wanted{};  // finding a branch by its id also needs all headers

    /// `work` returns whether it has succeeded. Only its last call counts.
    Result<void> attempt(const std::function<bool(const Catalog&)>& work) const;

    /// The same for work that returns a Result, which must not point into the catalog.
    template <class Work, class Outcome = std::invoke_result_t<Work, const Catalog&>>
    Outcome read(const Work& work) const {
        Outcome outcome = failure(ErrorKind::kIo, "");
        const auto opened = attempt([&](const Catalog& catalog) { return (outcome = work(catalog)).has_value(); });
        if (!opened) return std::unexpected(opened.error());
        return outcome;
    }
};

}  // namespace zabd::backup
