#include "backup/restore.hpp"

#include "backup/new_history.hpp"
#include "backup/replay.hpp"
#include "backup/verify.hpp"
#include "base/text.hpp"

#include <fmt/format.h>

#include <map>

namespace zabd::backup {
namespace {

using NewDirectories = std::vector<std::unique_ptr<storage::NewDirectory>>;

/// All before any is filled, so that a wrong one is noticed first.
Result<NewDirectories> begin_directories(const RestoreOptions& options) {
    if (!options.log_to.empty() && options.log_to.size() != options.to.size())
        return failure(ErrorKind::kBadConfig, "give one --log-to for each --to, or none");
    NewDirectories directories;
    std::map<std::filesystem::path, std::size_t> members;
    for (std::size_t member = 0; member < options.to.size(); ++member) {
        const auto& root = options.to[member];
        const auto& log_root = options.log_to.empty() ? root : options.log_to[member];
        for (const auto& place : {root, log_root}) {
            std::error_code ignored;
            const auto real =
                std::filesystem::weakly_canonical(std::filesystem::absolute(place / "zabd", ignored), ignored);
            if (members.emplace(real, member).first->second != member)
                return failure(ErrorKind::kBadConfig, place.string() + ": is given for two members");
        }
        auto directory = storage::NewDirectory::begin(root, log_root);
        if (!directory) return std::unexpected(directory.error());
        directories.push_back(std::move(*directory));
    }
    return directories;
}

}  // namespace

Result<std::string> restore(const RestoreOptions& options) {
    const auto catalog = Catalog::open(storage::real_file_system(), options.from);
    if (!catalog) return std::unexpected(catalog.error());
    const auto directories = begin_directories(options);
    if (!directories) return std::unexpected(directories.error());
    const auto loaded = load(*catalog, options.target);
    if (!loaded) return std::unexpected(loaded.error());

    const auto zxid = loaded->state->zxid();
    const auto epoch = options.epoch.value_or(raised_epoch(catalog->zxid_highest().epoch()));
    const auto history = NewHistory::begin(*loaded->state, epoch);
    if (!history) return std::unexpected(history.error());
    for (const auto& directory : *directories) {
        if (auto written = history->write(*directory); !written) return std::unexpected(written.error());
    }

    auto report = fmt::format("restored {}\n{}\n", moment_text(zxid, loaded->time_ms), history->text());
    if (const auto end = catalog->files().rbegin()->first.time_ms; options.target.time_ms > end)
        report += "note: the archive ends at " + time_text(end) + ". Later writes, if there were any, are missing\n";
    if (loaded->members.empty()) return report;
    return report + fmt::format("further members get the same with --zxid {} --epoch {}. The members were:\n{}",
                                hex(zxid), epoch, members_text(loaded->members));
}

}  // namespace zabd::backup
