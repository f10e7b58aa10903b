// What the metrics and the diagnostics routes show of dataDir and dataLogDir, and only their disks can tell.
//
// Threads   Used on the admin thread. Each directory is read on another thread, one at a time, because it may hang.
// Time      read() waits at most half a second. The facts of a directory that has not answered by then are unknown.
#pragma once

#include "base/system/background_call.hpp"
#include "base/time.hpp"
#include "config/config.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <filesystem>
#include <optional>

namespace zabd::admin {

struct DiskFacts {
    struct Data {
        std::optional<std::filesystem::space_info> space{};
        WallTime last_backup{}, last_backup_begun{};  // see last_backup.hpp
    };
    struct Log {
        std::optional<std::filesystem::space_info> space{};
        std::optional<std::uint64_t> segments{};
    };

    Data data{};
    Log log{};
};

class DiskFactsReader {
public:
    /// `config` must outlive the object.
    explicit DiskFactsReader(const config::Config& config) : config_(config) {}

    [[nodiscard]] boost::asio::awaitable<DiskFacts> read();

private:
    void begin_calls();

    const config::Config& config_;
    std::optional<BackgroundCall<DiskFacts::Data>> data_;
    std::optional<BackgroundCall<DiskFacts::Log>> log_;
};

}  // namespace zabd::admin
