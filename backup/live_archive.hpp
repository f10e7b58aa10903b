// Reads an archive that servers may write to meanwhile, and that may have forked.
//
// Changes   If the work fails and the listing was out of date, it is repeated with a new catalog.
// Forks     A catalog guesses the branch of a file whose header it has not read. If any header shows a fork, be it one
//           that the work has read, the work is done with a catalog that has read all.
// Errors    those of Catalog::open().
#pragma once

#include "backup/catalog.hpp"

#include <functional>
#include <optional>
#include <type_traits>

namespace zabd::backup {

struct LiveArchive {
    storage::FileSystem& files;
    std::filesystem::path place;
    CatalogOptions options{};
    std::optional<HistoryId> wanted{};  // the id of a branch takes all headers too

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
