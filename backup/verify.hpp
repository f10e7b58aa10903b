// `zabd verify`: reads every file of a backup or an archive, builds the states, and says which moments can be restored.
//
// Effects   changes nothing.
// Errors    those of Catalog::open(). A damaged or missing file is a problem in the report, and the rest is still read.
#pragma once

#include "backup/format.hpp"
#include "base/result.hpp"
#include "storage/disk/file.hpp"

#include <string>
#include <vector>

namespace zabd::backup {

struct VerifyOptions {
    std::filesystem::path place;
};

/// Every state from `first` to `last` can be restored.
struct Span {
    Name first;
    Name last{};
    std::size_t bases = 0;
    std::size_t logs = 0;
    std::size_t nodes = 0;  // this and the following: at `last`
    std::size_t sessions = 0;
    std::uint64_t digest = 0;
    std::string members{};
};

struct VerifyReport {
    std::vector<Span> spans;
    std::vector<std::string> problems;
};

Result<VerifyReport> verify(storage::FileSystem& files, const VerifyOptions& options);
[[nodiscard]] std::string text_of(const VerifyReport& report);

/// The lines of a configuration, indented and safe for a terminal.
[[nodiscard]] std::string members_text(const std::string& members);

}  // namespace zabd::backup
