#include "storage/log/sync_probe.hpp"

#include "storage/log/format.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace zabd::storage {

namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

Result<microseconds> sync_once(File& file) {
    ZABD_TRY(file.write_at(0, std::string(kBlockBytes, 'p')));
    const auto start = steady_clock::now();
    ZABD_TRY(file.sync_data());
    return std::chrono::duration_cast<microseconds>(steady_clock::now() - start);
}

Result<microseconds> median_sync(File& file) {
    std::array<microseconds, 5> times{};
    for (auto& time : times) time = ZABD_TRY(sync_once(file));
    std::ranges::sort(times);
    return times[times.size() / 2];
}

}  // namespace

Result<microseconds> probe_sync(FileSystem& files, const std::filesystem::path& directory) {
    // If we crash before the file is removed, the probe of the next start removes it.
    const auto path = directory / "sync-probe.tmp";
    const auto file = ZABD_TRY(files.create(path));
    const auto median = median_sync(*file);
    ZABD_TRY(files.remove(path));
    return median;
}

}  // namespace zabd::storage
