// The files of the bundles, as one run of `zabd init` wants them. It writes none before all are known to be good.
//
// Rules     A file that somebody has edited is never overwritten: DIR/written.sha256 has the checksums of the last run.
//           While a run writes, it has the old and the new ones, so a killed run leaves nothing that looks edited.
#pragma once

#include "programs/setup/files.hpp"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace zabd::setup {

class DerivedFiles {
public:
    static Result<DerivedFiles> read(const Path& directory);

    /// `name` is relative to the directory. Returns whether the file will change.
    Result<bool> add(const Path& name, std::string text);
    /// The key stores go first, and then the others in the order of their addition.
    [[nodiscard]] Result<void> write() const;

private:
    using Checksums = std::map<std::string, std::set<std::string>>;  // by name

    [[nodiscard]] Result<void> write_checksums(const Checksums& checksums) const;

    Path directory_;
    Checksums former_;
    std::vector<std::pair<Path, std::string>> files_;
};

}  // namespace zabd::setup
