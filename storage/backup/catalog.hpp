// The files of a backup or an archive, and the histories that they belong to.
//
// Effects   lists the store, and reads the header of each history's newest base. Of the files that it does not vouch for
//           (vouching.hpp), reads the headers of the bases, of the first and last file that a member wrote in an epoch,
//           and of neighbours whose times run against their zxids; all of that epoch only if these name different
//           histories. Changes nothing.
// Errors    ErrorKind::kBadConfig if there is no such archive; those of FileReader.
//
// - Each branch of a forked history counts as a history, and includes the files from before the fork. Branches are
//   exact only if all headers were read, which LiveArchive ensures.
// - A file whose header cannot be read belongs to the history of its neighbours. If its time contradicts theirs, it
//   belongs to another history, so that the operator must choose.
// - Files without an id belong to the history whose logs continue them, or that follows them and was not restored.
//   Otherwise they count as a history for each thousand epochs, because a restore by 0.2.0 skips as many.
#pragma once

#include "storage/backup/file_reader.hpp"
#include "storage/backup/forks.hpp"
#include "storage/backup/listing.hpp"
#include "storage/backup/progress.hpp"
#include "storage/backup/store/store.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <type_traits>
#include <vector>

namespace zabd::backup {

struct HistoryFiles {
    Lineage lineage;                        // has a synthetic id if no file has one
    std::vector<Name> names;                // in order; at least one
    TimelineId branch = TimelineId::kNone;  // set if the history has forked
    bool is_unreadable = false;             // no header could be read, so the id is a guess

    [[nodiscard]] bool forked() const { return branch != TimelineId::kNone; }
    /// What --history takes.
    [[nodiscard]] HistoryId id() const { return forked() ? static_cast<HistoryId>(branch) : lineage.id; }
    /// What a restore stores as the parent.
    [[nodiscard]] HistoryId real_id() const;
    /// One line for the operator.
    [[nodiscard]] std::string text() const;
};

enum class Headers : std::uint8_t {
    kFew,
    kFewOnly,  // even if a fork shows: the branches are then not exact
    kAll,
};

struct CatalogOptions {
    Headers headers = Headers::kFew;
    bool awaits_copies = false;  // a file that another program is still writing is opened when it is complete
    Progress* progress = nullptr;
};

class Catalog {
public:
    /// `store` must outlive the catalog. A single base may have any name.
    static Result<Catalog> open(Store& store, CatalogOptions options = {});

    [[nodiscard]] const std::string& place() const { return store_->traits().place; }
    [[nodiscard]] const Listing& listing() const { return listing_; }
    /// Never empty.
    [[nodiscard]] const std::map<Name, std::string>& files() const { return listing_.files; }
    [[nodiscard]] std::string address_of(const Name& name) const { return store_->address_of(files().at(name)); }
    /// See Store::expect(). Bases are left out, because of most only the header is needed.
    void expect(std::span<const Name> names) const;
    [[nodiscard]] Result<FileReader> reader(const Name& name) const { return open_file(name, Store::Part::kWhole); }
    [[nodiscard]] Result<Header> header(const Name& name) const;
    /// For Progress: about so many more files will be opened.
    void plan_reading(std::size_t files) const;
    /// Reads the header, unless that was tried before. False if it is unreadable.
    bool read_header(const Name& name) const;
    [[nodiscard]] bool was_read(const Name& name) const { return headers_read_.contains(name); }
    [[nodiscard]] bool is_vouched_for(const Name& name) const { return vouched_.contains(name); }
    /// These three call read_header().
    [[nodiscard]] bool continues(const Name& log, const Name& file) const;
    [[nodiscard]] bool is_cold(const Name& name) const;
    [[nodiscard]] bool is_withheld(const Name& name) const;
    [[nodiscard]] ObjectInfo info_of(const Name& name) const;
    /// The files whose headers were tried, and could not be read.
    [[nodiscard]] const std::map<Name, Error>& unreadable() const { return unreadable_; }
    /// Asks the store. The file need not be listed.
    [[nodiscard]] bool is_stored(const Name& name) const;
    /// Whether `error` came because the file was removed after open() listed it. May list the store again.
    [[nodiscard]] bool was_removed(const Name& name, const Error& error) const;
    /// Lists the store again. True if a file is gone, or if the first listing missed a file that appeared while it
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

    /// These three also know the headers that reader() has read since open().
    [[nodiscard]] FileTimelines headers_read(HistoryId id) const;
    [[nodiscard]] bool has_seen_fork() const;
    /// A header has named another history than the one that its file is in.
    [[nodiscard]] bool has_misplaced_file() const { return has_misplaced_file_; }

private:
    class Classifier;
    Catalog(Store& store, CatalogOptions options) : store_(&store), options_(options) {}

    [[nodiscard]] Result<FileReader> open_file(const Name& name, Store::Part part) const;
    [[nodiscard]] Result<std::unique_ptr<storage::Input>> input_of(const Name& name, Store::Part part) const;
    void remember(const Header& header) const;
    [[nodiscard]] FileTimelines timelines_of(const std::vector<Name>& names) const;
    void add_branches(HistoryFiles history);

    Store* store_;
    CatalogOptions options_;
    Listing listing_;
    std::vector<HistoryFiles> histories_;
    std::map<HistoryId, HistoryId> aliases_;  // to the id in histories_; several may lead to one
    std::set<Name> vouched_;
    mutable FileTimelines headers_read_;
    mutable std::map<Name, Point> beginnings_;  // of the same files
    mutable std::map<Name, Error> unreadable_;
    mutable std::map<Name, std::shared_ptr<const std::string>> small_files_;  // whose heads were all of them
    mutable bool has_misplaced_file_ = false;
    mutable std::set<Name> removed_;
};

/// Reads an archive that servers may write to meanwhile, and that may have forked.
///
/// - If the work fails and the listing was out of date, it is repeated with a new catalog.
/// - A catalog guesses the history and the branch of a file whose header it has not read. If any header shows a fork or
///   a wrong guess, including one that `work` has read, `work` runs with a catalog that has read all headers.
///
/// Errors    those of Catalog::open(). If the store has failed meanwhile, that error replaces any result.
struct LiveArchive {
    Store& store;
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
