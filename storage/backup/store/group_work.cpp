#include "storage/backup/store/group_work.hpp"

#include "base/number.hpp"
#include "base/system/text_file.hpp"

#include <re2/re2.h>
#include <unistd.h>

#include <filesystem>

namespace zabd::backup {

std::optional<std::int64_t> work_of_group(pid_t group) {
    constexpr std::int64_t kWorkPerTick = 512;
    static const RE2 kBytes(R"(rchar: (\d+)\nwchar: (\d+))");
    static const RE2 kStateAndTicks(R"((?s).*\) (\S) (?:\S+ ){10}(\d+) (\d+) .*)", RE2::Latin1);
    std::int64_t bytes = 0, ticks = 0;
    std::error_code error;
    for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end; at.increment(error)) {
        const auto process = parse_number<pid_t>(at->path().filename().string());
        if (!process || ::getpgid(*process) != group) continue;
        std::string state;
        std::int64_t user = 0, system = 0, read = 0, written = 0;
        const auto status = read_bytes(at->path() / "stat").value_or("");
        if (!RE2::FullMatch(status, kStateAndTicks, &state, &user, &system) || state == "Z") continue;
        if (!RE2::PartialMatch(read_bytes(at->path() / "io").value_or(""), kBytes, &read, &written))
            return std::nullopt;
        bytes += read + written;
        ticks += user + system;
    }
    return bytes == 0 ? std::nullopt : std::optional(bytes + ticks * kWorkPerTick);
}

}  // namespace zabd::backup
