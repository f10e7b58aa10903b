#include "server/convert/in_place_migration.hpp"

#include "server/convert/running_zookeeper.hpp"
#include "storage/disk/file.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <string>

namespace zabd::server {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kMigrationTitle = "zabd/ continues these files of ZooKeeper:\n";

Result<bool> either_exists(const fs::path& one, const fs::path& other) {
    const bool first = ZABD_TRY(storage::real_file_system().exists(one));
    return first ? true : storage::real_file_system().exists(other);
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
    const storage::Layout layout(options.data_dir, options.log_dir);
    ZABD_TRY(check_zookeeper_stopped(layout));
    const auto files = ZABD_TRY(fingerprint_of_zookeeper(layout));
    const auto record = ZABD_TRY(read_migration_record(layout));
    // An unfinished record is completed even without data. Otherwise a version-2 that returns would replace what is
    // written from now on.
    if (record && record->empty()) return Migration::kDue;
    if (files.empty()) return Migration::kNone;
    const bool has_own = ZABD_TRY(either_exists(layout.format(), layout.hard_state()));
    if (!record) {
        if (has_own) return two_states(options, "it is not known which are newer");
        return Migration::kDue;
    }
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
    const storage::Layout layout(options.data_dir, options.log_dir);
    const auto files = ZABD_TRY(fingerprint_of_zookeeper(layout));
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
    ZABD_TRY(check_zookeeper_unchanged(layout, files));
    ZABD_TRY(record(fmt::format("{}{}\n", kMigrationTitle, fmt::join(files, "\n"))));
    return report;
}

}  // namespace zabd::server
