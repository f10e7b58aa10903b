// The files of a backup or an archive, and which of them lead to a moment.
//
// Effects   lists the directory once, and reads the headers of the files on the way. Changes nothing.
// Members   Several members may write into one directory. Each has a chain of its own; any whole one will do.
// Errors    ErrorKind::kBadConfig if there is no such archive, or it does not cover the moment; ErrorKind::kDamaged if a
//           file is missing; those of FileReader.
#pragma once

#include "backup/file_reader.hpp"
#include "backup/moment.hpp"

#include <map>
#include <vector>

namespace zabd::backup {

class Catalog {
public:
    /// `place`: a directory, or a single base of any name.
    static Result<Catalog> open(storage::FileSystem& files, const std::filesystem::path& place);

    /// Oldest first; at least one.
    [[nodiscard]] const std::map<Name, std::filesystem::path>& files() const { return paths_; }
    [[nodiscard]] Result<FileReader> reader(const Name& name) const;
    [[nodiscard]] Zxid zxid_highest() const;

    /// A base at or before the target, and the logs after it up to the one that has the target. For a time after all
    /// files: up to the highest zxid.
    [[nodiscard]] Result<std::vector<Name>> chain_to(const Target& target) const;
    [[nodiscard]] Result<std::vector<Name>> chain_ending_with(Name last) const;
    /// The same member's next log, or else another member's. It may overlap. nullopt: there is none, or a gap.
    [[nodiscard]] std::optional<Name> log_after(const Name& name) const;

private:
    Catalog(storage::FileSystem& files, std::filesystem::path place) : files_(&files), place_(std::move(place)) {}
    [[nodiscard]] std::vector<Name> candidates(const Target& target) const;
    [[nodiscard]] Error not_covered(const Target& target) const;

    storage::FileSystem* files_;
    std::filesystem::path place_;
    std::map<Name, std::filesystem::path> paths_;
};

}  // namespace zabd::backup
