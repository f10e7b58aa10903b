#include "storage/disk/quiet.hpp"

#include <chrono>
#include <map>
#include <thread>
#include <utility>

namespace zabd::storage {

namespace fs = std::filesystem;

void wait_for_quiescence(const std::vector<fs::path>& directories) {
    constexpr std::chrono::milliseconds kQuiet{250};
    constexpr auto kLooksMax = std::chrono::seconds(10) / kQuiet;
    const auto look = [&] {
        std::map<fs::path, fs::file_time_type> times;
        std::error_code error, ignored;
        for (const auto& directory : directories)
            for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
                times[at->path()] = at->last_write_time(ignored);
        return times;
    };
    auto now = look();
    for (int looks = 0; looks < kLooksMax; ++looks) {
        std::this_thread::sleep_for(kQuiet);
        if (const auto before = std::exchange(now, look()); before == now) return;
    }
}

}  // namespace zabd::storage
