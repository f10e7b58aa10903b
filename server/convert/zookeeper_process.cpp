#include "server/convert/zookeeper_process.hpp"

#include "base/properties.hpp"
#include "storage/disk/file.hpp"
#include "storage/zookeeper/directory.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>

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
    std::ostringstream text;
    text << std::ifstream(as_it_sees(word)).rdbuf();
    const auto lines = parse_properties(text.str(), word);
    return lines && std::ranges::any_of(*lines, [&](const Property& line) {
               return line.key == "dataDir" && fs::equivalent(as_it_sees(line.value), data_dir, ignored);
           });
}

}  // namespace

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

}  // namespace zabd::server
