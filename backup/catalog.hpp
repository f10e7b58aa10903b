// The files of a backup or an archive, and the histories that they belong to.
//
// Effects   lists the directory once. Reads the headers of the bases, and of the first and last file that a member
//           wrote in an epoch; all of that epoch only if these name different histories. Changes nothing.
// Unnamed   Files without an id belong to the history whose logs continue them, or that follows them and was not
//           restored. Otherwise they count as a history for each thousand epochs, because a restore by 0.2.0 skips as
//           many.
// Errors    ErrorKind::kBadConfig if there is no such archive; those of FileReader.
#pragma once

#include "backup/file_reader.hpp"

#include <map>
#include <vector>

namespace zabd::backup {

struct HistoryFiles {
    Lineage lineage;          // its id is made up if no file has one
    std::vector<Name> names;  // in order; at least one

    /// What a restore stores as the parent.
    [[nodiscard]] HistoryId real_id() const;
    /// One line for the operator.
    [[nodiscard]] std::string text() const;
};

class Catalog {
public:
    /// `place`: a directory, or a single base of any name.
    static Result<Catalog> open(storage::FileSystem& files, const std::filesystem::path& place);

    [[nodiscard]] const std::filesystem::path& place() const { return place_; }
    /// At least one.
    [[nodiscard]] const std::map<Name, std::filesystem::path>& files() const { return paths_; }
    [[nodiscard]] Result<FileReader> reader(const Name& name) const;

    /// Ordered by their first zxids.
    [[nodiscard]] const std::vector<HistoryFiles>& histories() const { return histories_; }
    /// nullptr, here and below: it has no file here.
    [[nodiscard]] const HistoryFiles* find(HistoryId id) const;
    /// The history of a server that is at `zxid`. Its id may be none.
    [[nodiscard]] const HistoryFiles* find(const Lineage& lineage, Zxid zxid) const;
    [[nodiscard]] const HistoryFiles* parent_of(const HistoryFiles& child) const;

private:
    class Sorting;
    Catalog(storage::FileSystem& files, std::filesystem::path place) : files_(&files), place_(std::move(place)) {}

    storage::FileSystem* files_;
    std::filesystem::path place_;
    std::map<Name, std::filesystem::path> paths_;
    std::vector<HistoryFiles> histories_;
    std::map<HistoryId, std::size_t> places_;  // in histories_; several ids may have one
};

}  // namespace zabd::backup
