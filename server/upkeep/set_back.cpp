#include "server/upkeep/set_back.hpp"

#include "backup/archiver.hpp"
#include "backup/catalog.hpp"
#include "base/text.hpp"
#include "server/config/stored_members.hpp"
#include "server/upkeep/archive_thread.hpp"
#include "zab/ensemble_id.hpp"

#include <fmt/format.h>

#include <future>
#include <thread>

namespace zabd::server {
namespace {

/// On a thread of its own, which a directory that hangs may keep.
Zxid end_in_directory(const std::filesystem::path& directory, HistoryId history) {
    constexpr std::chrono::seconds kWaitMax{2};
    std::packaged_task<Zxid()> task([directory, history] {
        const auto catalog = backup::Catalog::open(storage::real_file_system(), directory);
        const auto* files = catalog ? catalog->find(history) : nullptr;
        return files != nullptr ? files->names.back().zxid : Zxid{};
    });
    auto end = task.get_future();
    std::thread(std::move(task)).detach();
    return end.wait_for(kWaitMax) == std::future_status::ready ? end.get() : Zxid{};
}

}  // namespace

Result<void> check_not_set_back(const Config& config, const HardState& state, Zxid last) {
    const auto history = zab::lineage_of(state, last).id;
    if (!config.backup.archives() || history == HistoryId::kNone || !votes_alone(config, state.members)) return {};
    const auto position = backup::Archiver::read_position(storage::real_file_system(), archive_position_file(config));
    auto archived = position && position->history == history ? position->file.zxid : Zxid{};
    if (const auto& directory = config.backup.archive_directory; !directory.empty())
        archived = std::max(archived, end_in_directory(directory, history));
    if (archived <= last) return {};
    return failure(
        ErrorKind::kUnsupported,
        fmt::format("{0}: ends with zxid={1}, but the archive has this history up to zxid={2}. So it is an old copy, "
                    "or has lost the end of its log. Use zabd restore to get the archive's state, or zabd recover "
                    "to go on with this one as a new history",
                    config.data_dir.string(), hex(last), hex(archived)));
}

}  // namespace zabd::server
