#include "server/convert/in_place_migration.hpp"

#include "base/properties.hpp"
#include "base/system/text_file.hpp"
#include "storage/contents.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/disk/file.hpp"
#include "storage/zookeeper/content.hpp"
#include "storage/zookeeper/directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>
#include <string>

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
    const auto lines = parse_properties(read_text(as_it_sees(word)).value_or(""), word);
    return lines && std::ranges::any_of(*lines, [&](const Property& line) {
               return line.key == "dataDir" && fs::equivalent(as_it_sees(line.value), data_dir, ignored);
           });
}

/// Finds a ZooKeeper server that runs on a data directory. ZooKeeper takes no lock, so this looks into /proc.
/// Returns the id of a JVM that has a file of version-2 open for writing, or that runs ZooKeeper with this dataDir.
/// Processes in other containers are not seen, nor those of other users where /proc hides them.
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

constexpr std::string_view kMigrationTitle = "zabd/ continues these files of ZooKeeper:\n";

Result<bool> either_exists(const fs::path& one, const fs::path& other) {
    const bool first = ZABD_TRY(storage::real_file_system().exists(one));
    return first ? true : storage::real_file_system().exists(other);
}

/// Those of the two directories whose version-2 has data.
Result<std::vector<fs::path>> roots_with_data(const MigrationOptions& options) {
    std::vector<fs::path> roots;
    for (const auto& root : std::set{options.data_dir, options.log_dir}) {
        const bool has_data =
            ZABD_TRY(storage::holds_data(storage::real_file_system(), root / storage::kZookeeperVersion));
        if (has_data) roots.push_back(root);
    }
    return roots;
}

Result<std::uint32_t> checksum_of_file(const fs::path& path) {
    const auto content = ZABD_TRY(storage::ZookeeperContent::open(path));
    for (std::uint32_t checksum = 0;;) {
        const auto piece = ZABD_TRY(content->next());
        if (piece.empty()) return checksum;
        checksum = storage::crc32c(piece, checksum);
    }
}

/// The names of snapshots and logs, and the checksum of the last log. Sizes would not do, because logs are allocated
/// ahead, nor times, which a copy changes.
Result<std::vector<std::string>> zookeeper_files(const MigrationOptions& options) {
    std::vector<std::string> lines;
    const auto roots = ZABD_TRY(roots_with_data(options));
    for (const auto& root : roots) {
        const auto found = ZABD_TRY(storage::list_zookeeper_directory(root, {}));
        for (const auto& files : {found.snapshots, found.logs})
            for (const auto& file : files) lines.push_back(file.path.filename());
        if (found.logs.empty()) continue;
        const auto checksum = ZABD_TRY(checksum_of_file(found.logs.back().path));
        lines.push_back(fmt::format("{} crc32c={:08x}", lines.back(), checksum));
    }
    return lines;
}

/// nullopt: there is none.
Result<std::optional<std::string>> read_migration_record(const storage::Layout& layout) {
    const bool there = ZABD_TRY(storage::real_file_system().exists(layout.migration_marker()));
    if (!there) return std::nullopt;
    return storage::read_file(storage::real_file_system(), layout.migration_marker());
}

std::unexpected<Error> two_states(const MigrationOptions& options, std::string_view why) {
    return failure(ErrorKind::kUnsupported,
                   fmt::format("{}: has data of both ZooKeeper and zabd, and {}. Nothing was changed. Move zabd/ away "
                               "to use ZooKeeper's data, or version-2 to use zabd's",
                               options.data_dir.string(), why));
}

}  // namespace

Result<Migration> check_migration(const MigrationOptions& options) {
    // ZooKeeper 3.4 has an empty version-2 until its first write.
    const bool may_run = ZABD_TRY(
        either_exists(options.data_dir / storage::kZookeeperVersion, options.log_dir / storage::kZookeeperVersion));
    if (const auto process = may_run ? zookeeper_process(options.data_dir, options.log_dir) : std::nullopt) {
        return failure(ErrorKind::kInUse,
                       fmt::format("{}: ZooKeeper still runs on this directory, as process {}. Stop it first",
                                   options.data_dir.string(), *process));
    }
    const storage::Layout layout(options.data_dir, options.log_dir);
    const auto roots = ZABD_TRY(roots_with_data(options));
    const auto record = ZABD_TRY(read_migration_record(layout));
    // An unfinished record is completed even without data. Otherwise a version-2 that returns would replace what is
    // written from now on.
    if (record && record->empty()) return Migration::kDue;
    if (roots.empty()) return Migration::kNone;
    const bool has_own = ZABD_TRY(either_exists(layout.format(), layout.hard_state()));
    if (!record) {
        if (has_own) return two_states(options, "it is not known which are newer");
        return Migration::kDue;
    }
    const auto files = ZABD_TRY(zookeeper_files(options));
    for (const auto& line : files) {
        if (record->contains("\n" + line + "\n")) continue;
        if (!has_own) return Migration::kDue;
        return two_states(options, "ZooKeeper has written " + line.substr(0, line.find(' ')) + " since the migration");
    }
    if (has_own) return Migration::kNone;
    if (options.member) return Migration::kEmptied;
    return failure(ErrorKind::kUnsupported,
                   fmt::format("{}: zabd/ is missing, and ZooKeeper's files lack all that was written since the "
                               "migration. Put zabd/ back, or remove {} to migrate them again",
                               options.data_dir.string(), layout.migration_marker().filename().string()));
}

Result<std::optional<ImportReport>> migrate_in_place(const MigrationOptions& options) {
    const auto files = ZABD_TRY(zookeeper_files(options));
    const storage::Layout layout(options.data_dir, options.log_dir);
    const auto record = [&](std::string_view text) {
        return storage::replace_file(storage::real_file_system(), layout.migration_marker(), text);
    };
    const auto open_target = [&]() -> Result<std::unique_ptr<storage::NewDirectory>> {
        ZABD_TRY(record(""));
        return storage::NewDirectory::replace(layout);
    };
    std::optional<ImportReport> report;
    if (!files.empty()) {
        report = ZABD_TRY(import_zookeeper(
            {.from = options.data_dir, .log_from = options.log_dir, .to = options.data_dir}, open_target));
    }
    if (const auto now = zookeeper_files(options); !now || *now != files)
        return failure(
            ErrorKind::kInUse,
            options.data_dir.string() + ": ZooKeeper still runs on this directory: its files change. Stop it first");
    ZABD_TRY(record(fmt::format("{}{}\n", kMigrationTitle, fmt::join(files, "\n"))));
    return report;
}

}  // namespace zabd::server
