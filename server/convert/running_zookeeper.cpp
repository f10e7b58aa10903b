#include "server/convert/running_zookeeper.hpp"

#include "base/properties.hpp"
#include "base/system/descriptor.hpp"
#include "base/system/text_file.hpp"
#include "storage/contents.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/disk/file.hpp"
#include "storage/zookeeper/content.hpp"
#include "storage/zookeeper/directory.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>

namespace zabd::server {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kZooCfgBytesMax = 1 << 20;

/// Empty for a process that has ended or is closed to us.
std::vector<std::string> entries_of(const fs::path& directory) {
    return storage::real_file_system().list(directory).value_or(std::vector<std::string>{});
}

bool writes_into(const fs::path& process, const fs::path& directory) {
    return std::ranges::any_of(entries_of(process / "fd"), [&](const std::string& descriptor) {
        std::error_code ignored;
        const auto link = process / "fd" / descriptor;
        const auto place = fs::read_symlink(link, ignored).parent_path();
        return place.filename() == storage::kZookeeperVersion &&
               fs::equivalent(process / "root" / place.relative_path(), directory, ignored) &&
               (fs::symlink_status(link, ignored).permissions() & fs::perms::owner_write) != fs::perms::none;
    });
}

/// ZooKeeper opens its log only for the first transaction. The argument after its main class is its zoo.cfg.
bool is_configured_for(const fs::path& process, const fs::path& data_dir) {
    std::ifstream arguments(process / "cmdline");
    std::string word;
    while (std::getline(arguments, word, '\0') && !word.starts_with("org.apache.zookeeper.server.")) continue;
    if (!std::getline(arguments, word, '\0')) return false;
    const auto as_it_sees = [&](const fs::path& path) {
        return process / (path.is_absolute() ? "root" : "cwd") / path.relative_path();
    };
    std::error_code ignored;
    if (fs::file_size(as_it_sees(word), ignored) > kZooCfgBytesMax) return false;  // also if it is no regular file
    const auto lines = parse_properties(read_text(as_it_sees(word), LoneCr::kKept).value_or(""), word);
    return lines && std::ranges::any_of(*lines, [&](const Property& line) {
               return line.key == "dataDir" && fs::equivalent(as_it_sees(line.value), data_dir, ignored);
           });
}

/// Returns the id of a JVM that has a file of version-2 open for writing, or that runs ZooKeeper with this dataDir.
std::optional<std::string> zookeeper_process(const fs::path& data_dir, const fs::path& log_dir) {
    for (const auto& id : entries_of("/proc")) {
        if (id.find_first_not_of("0123456789") != id.npos) continue;
        const auto process = fs::path("/proc") / id;
        std::string program;
        std::ifstream(process / "comm") >> program;
        if (program == "java" &&
            (is_configured_for(process, data_dir) || writes_into(process, log_dir / storage::kZookeeperVersion)))
            return id;
    }
    return std::nullopt;
}

/// The kernel refuses a read lease while any process of the machine has the file open for writing. Network file systems
/// refuse it for other reasons too.
bool is_open_for_writing(const fs::path& file) {
    const Descriptor descriptor(::open(file.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    struct statfs volume{};
    if (!descriptor.valid() || ::fstatfs(descriptor.get(), &volume) != 0) return false;
    const std::set<std::uint32_t> local{EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC, TMPFS_MAGIC,
                                        OVERLAYFS_SUPER_MAGIC};
    if (!local.contains(static_cast<std::uint32_t>(volume.f_type))) return false;
    // A writer that comes during the lease sends a signal. The default, SIGIO, would end the process.
    if (::fcntl(descriptor.get(), F_SETSIG, SIGURG) != 0) return false;
    return ::fcntl(descriptor.get(), F_SETLEASE, F_RDLCK) != 0 && errno == EAGAIN;
}

Result<std::uint32_t> checksum_of_file(const fs::path& path) {
    const auto content = ZABD_TRY(storage::ZookeeperContent::open(path));
    for (std::uint32_t checksum = 0;;) {
        const auto piece = ZABD_TRY(content->next());
        if (piece.empty()) return checksum;
        checksum = storage::crc32c(piece, checksum);
    }
}

std::unexpected<Error> still_runs(const storage::Layout& place, const std::string& evidence) {
    return failure(ErrorKind::kInUse, fmt::format("{}: ZooKeeper still runs on this directory{}. Stop it first",
                                                  place.root().string(), evidence));
}

}  // namespace

Result<void> check_zookeeper_stopped(const storage::Layout& place) {
    const auto logs = place.log_root() / storage::kZookeeperVersion;
    // ZooKeeper 3.4 has an empty version-2 until its first write.
    const bool has_snapshots = ZABD_TRY(storage::real_file_system().exists(place.root() / storage::kZookeeperVersion));
    const bool has_logs = ZABD_TRY(storage::real_file_system().exists(logs));
    if (!has_snapshots && !has_logs) return {};
    if (const auto process = zookeeper_process(place.root(), place.log_root()))
        return still_runs(place, ", as process " + *process);
    for (const auto& name : entries_of(logs)) {
        if (storage::zxid_of_name(storage::kLogKind, name) && is_open_for_writing(logs / name))
            return still_runs(place, ": " + name + " is open for writing");
    }
    return {};
}

Result<ZookeeperFingerprint> fingerprint_of_zookeeper(const storage::Layout& place) {
    ZookeeperFingerprint lines;
    for (const auto& root : std::set{place.root(), place.log_root()}) {
        const bool has_data =
            ZABD_TRY(storage::holds_data(storage::real_file_system(), root / storage::kZookeeperVersion));
        if (!has_data) continue;
        const auto found = ZABD_TRY(storage::list_zookeeper_directory(root, {}));
        for (const auto& files : {found.snapshots, found.logs})
            for (const auto& file : files) lines.push_back(file.path.filename());
        if (found.logs.empty()) continue;
        const auto checksum = ZABD_TRY(checksum_of_file(found.logs.back().path));
        lines.push_back(fmt::format("{} crc32c={:08x}", lines.back(), checksum));
    }
    return lines;
}

Result<void> check_zookeeper_unchanged(const storage::Layout& place, const ZookeeperFingerprint& before) {
    ZABD_TRY(check_zookeeper_stopped(place));
    const auto now = ZABD_TRY(fingerprint_of_zookeeper(place));
    if (now != before) return still_runs(place, ": its files change");
    return {};
}

}  // namespace zabd::server
