#include "admin/last_backup.hpp"

#include "server/system/process.hpp"
#include "server/system/server_log.hpp"
#include "storage/layout.hpp"

#include <fstream>
#include <utility>

namespace zabd::admin {
boost::asio::awaitable<void> record_backup(DataJobs& jobs, std::filesystem::path data_dir) {
    const auto path = storage::Layout(data_dir).file(storage::SideFile::kLastBackup);
    const auto write = [path] {
        std::ofstream file(path);
        file << std::to_underlying(server::wall_now()) << '\n' << std::flush;
        return file.good();
    };
    const bool written = co_await jobs.run(write);
    if (!written) server::log_warning("cannot write file={}, so the admin UI will not show this backup", path.string());
}

WallTime last_backup(const std::filesystem::path& data_dir) {
    std::ifstream file(storage::Layout(data_dir).file(storage::SideFile::kLastBackup));
    std::int64_t ms = 0;
    return file >> ms ? WallTime{ms} : WallTime{};
}

}  // namespace zabd::admin
