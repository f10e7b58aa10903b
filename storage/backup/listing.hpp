// The names in a store, sorted into files that can be read and others, so that none is skipped in silence.
//
// Effects   none.
#pragma once

#include "storage/backup/format.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace zabd::backup {

/// The name of the log that leads to a base. A single backup has none, nor has the first base after a gap.
[[nodiscard]] inline Name log_to(const Name& base) { return {base.zxid, base.time_ms, base.server, Kind::kLog}; }

struct Listing {
    std::map<Name, std::string> files{};  // with their names in the store, which may end with .gz
    std::vector<std::string> unused{};

    /// `names` are in ascending order.
    [[nodiscard]] static Listing of(std::vector<std::string> names);

    /// The highest zxid of `files`, if there are any.
    [[nodiscard]] std::optional<Zxid> highest() const {
        return files.empty() ? std::nullopt : std::optional(files.rbegin()->first.zxid);
    }

    [[nodiscard]] bool has_log_to(const Name& base) const { return files.contains(log_to(base)); }

    /// Lines for the operator about `unused`.
    [[nodiscard]] std::vector<std::string> notes() const;
    /// Set if the newest transactions are in a file that is encrypted, or compressed other than with gzip.
    [[nodiscard]] std::optional<std::string> why_incomplete() const;
};

}  // namespace zabd::backup
