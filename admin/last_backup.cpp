#include "admin/last_backup.hpp"

#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/layout.hpp"

#include <fstream>
#include <utility>

namespace zabd::admin {
namespace {

std::filesystem::path file_of_step(const std::filesystem::path& data_dir, BackupStep step) {
    using enum storage::SideFile;
    return storage::Layout(data_dir).file(step == BackupStep::kBegun ? kLastBackupBegun : kLastBackup);
}

}  // namespace

boost::asio::awaitable<void> record_backup(DataJobs& jobs, std::filesystem::path data_dir, BackupStep step) {
    const auto path = file_of_step(data_dir, step);
    const auto write = [path] {
        std::ofstream file(path);
        file << std::to_underlying(server::wall_now()) << '\n' << std::flush;
        return file.good();
    };
    const bool written = co_await jobs.run(write);
    if (!written) server::log_warning("cannot write file={}, so the admin UI will not show this backup", path.string());
}

WallTime last_backup(const std::filesystem::path& data_dir, BackupStep step) {
    std::ifstream file(file_of_step(data_dir, step));
    std::int64_t ms = 0;
    return file >> ms ? WallTime{ms} : WallTime{};
}

}  // namespace zabd::admin
