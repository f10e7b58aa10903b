#include "admin/disk_facts.hpp"

#include "admin/last_backup.hpp"
#include "base/system/file_call.hpp"
#include "client/as_value.hpp"
#include "storage/contents.hpp"
#include "storage/disk/file.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <system_error>

namespace zabd::admin {
namespace {

constexpr std::chrono::milliseconds kDiskFactsWaitMax{500};
constexpr std::chrono::microseconds kDiskFactsPollMin{250};
constexpr std::chrono::microseconds kDiskFactsPollMax{16'000};

std::optional<std::filesystem::space_info> known_space(const std::filesystem::path& directory) {
    std::error_code error;
    const auto space = std::filesystem::space(directory, error);
    return error ? std::nullopt : std::optional(space);
}

std::optional<std::uint64_t> known_segments(const storage::Layout& layout) {
    const auto generations = storage::generations_in(storage::real_file_system(), layout);
    if (!generations) return std::nullopt;
    std::uint64_t count = 0;
    for (const auto generation : *generations) {
        const auto segments = storage::count_segments(storage::real_file_system(), layout.log(generation));
        if (!segments) return std::nullopt;
        count += *segments;
    }
    return count;
}

}  // namespace

void DiskFactsReader::begin_calls() {
    if (!data_ || data_->done()) {
        data_.emplace([directory = config_.data_dir] {
            const FileCall call(directory);
            return DiskFacts::Data{known_space(directory), last_backup(directory, BackupStep::kFinished),
                                   last_backup(directory, BackupStep::kBegun)};
        });
    }
    if (!log_ || log_->done()) {
        log_.emplace([directory = config_.log_dir, layout = config_.layout().log_side()] {
            const FileCall call(directory);
            return DiskFacts::Log{known_space(directory), known_segments(layout)};
        });
    }
}

boost::asio::awaitable<DiskFacts> DiskFactsReader::read() {
    boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
    begin_calls();
    const auto data = *data_;  // copies, because another request may begin the next calls
    const auto log = *log_;
    const auto is_awaited = [](const auto& call) { return !call.done() && call.age() < kDiskFactsWaitMax; };
    auto pause = kDiskFactsPollMin;
    while (is_awaited(data) || is_awaited(log)) {
        timer.expires_after(pause);
        co_await timer.async_wait(client::kAsValue);
        pause = std::min(2 * pause, kDiskFactsPollMax);
    }
    DiskFacts facts;
    if (data.done()) facts.data = data.result();
    if (log.done()) facts.log = log.result();
    co_return facts;
}

}  // namespace zabd::admin
