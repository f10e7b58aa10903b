#include "admin/metrics/time_series_file.hpp"

#include "server/system/server_log.hpp"
#include "storage/disk/crc32c.hpp"
#include "storage/disk/file.hpp"

#include <algorithm>
#include <cstring>
#include <string>
#include <system_error>
#include <utility>

namespace zabd::admin {
namespace {

constexpr std::size_t kPointBytes = sizeof(MetricsPoint);

std::string_view bytes_of(const MetricsPoint& point) { return {reinterpret_cast<const char*>(&point), kPointBytes}; }

std::uint32_t checksum_of(MetricsPoint point) {
    point.checksum = 0;
    return storage::crc32c(bytes_of(point));
}

/// Returns the file's content, or nothing if a new file must be created. Renames a file in an unknown format.
Result<std::string> read_or_quarantine(storage::FileSystem& files, const std::filesystem::path& path) {
    std::error_code error;
    if (!std::filesystem::exists(path, error)) return {};
    if (const auto file = files.open(path)) {
        std::string content((TimeSeries::kSlots + 1) * kPointBytes, '\0');
        const auto size = (*file)->read_at(0, content);
        content.resize(size.value_or(0));
        if (content.starts_with(TimeSeriesFile::kMagic)) return content;
        if (content.find_first_not_of('\0') == content.npos) return {};  // nothing of it reached the disk
    }
    const auto aside = path.string() + ".unreadable";
    ZABD_TRY(files.rename(path, aside));
    server::log_warning("metrics history: {} is corrupt or of another version: renamed to {}", path.string(), aside);
    return {};
}

/// Returns the number of corrupt points, which are ignored.
std::size_t restore(TimeSeries& history, std::string_view content) {
    std::size_t corrupt = 0;
    for (std::size_t slot = 0; slot < TimeSeries::kSlots; ++slot) {
        const auto bytes = content.substr(std::min((slot + 1) * kPointBytes, content.size()), kPointBytes);
        if (bytes.size() < kPointBytes) break;
        if (bytes.find_first_not_of('\0') == bytes.npos) continue;
        MetricsPoint point;
        std::memcpy(&point, bytes.data(), kPointBytes);
        const bool intact = point.checksum == checksum_of(point) && history.restore({slot, point});
        if (!intact) ++corrupt;
    }
    return corrupt;
}

Result<std::unique_ptr<storage::File>> create(storage::FileSystem& files, const std::filesystem::path& path) {
    auto file = ZABD_TRY(files.create(path));
    std::string begin(TimeSeriesFile::kMagic);
    begin.resize(kPointBytes);
    ZABD_TRY(file->write_at(0, begin));
    return file;
}

}  // namespace

TimeSeriesFile::TimeSeriesFile(std::filesystem::path path, DiskJobs& jobs) : path_(std::move(path)), jobs_(jobs) {}
TimeSeriesFile::~TimeSeriesFile() = default;

void TimeSeriesFile::open(TimeSeries& history) {
    auto& files = storage::real_file_system();
    const auto content = read_or_quarantine(files, path_);
    auto file = !content           ? std::unexpected(content.error())
                : content->empty() ? create(files, path_)
                                   : files.open(path_);
    usable_ = file || (content && content->empty() && file.error().code == ErrorKind::kNoSpace);
    if (!file && usable_) return;  // the first write tries again, and warns
    if (!file) return server::log_warning("metrics history: {}; it will not survive a restart", file.error().where);
    if (const auto corrupt = restore(history, *content))
        server::log_warning("metrics history: ignored corrupt points count={} in {}", corrupt, path_.string());
    file_ = std::move(*file);
}

void TimeSeriesFile::write(const TimeSeries::Entry& entry) {
    if (usable_) jobs_.post([this, entry] { write_now(entry); });
}

Result<void> TimeSeriesFile::write_point(const TimeSeries::Entry& entry) {
    if (!file_) {
        file_ = ZABD_TRY(create(storage::real_file_system(), path_));
    }
    auto point = entry.point;
    point.checksum = checksum_of(point);
    return file_->write_at((entry.slot + 1) * kPointBytes, bytes_of(point));
}

void TimeSeriesFile::write_now(const TimeSeries::Entry& entry) {
    const auto written = write_point(entry);
    // On a full disk, writes to allocated blocks still succeed. So a single success does not mean recovery.
    constexpr unsigned kWritesUntilRecovered = 120;  // one minute
    if (!written && writes_until_recovered_ == 0)
        server::log_warning("metrics history: {}; trying again each second", written.error().where);
    if (!written) {
        writes_until_recovered_ = kWritesUntilRecovered;
    } else if (writes_until_recovered_ != 0) {
        --writes_until_recovered_;
    }
}

}  // namespace zabd::admin
