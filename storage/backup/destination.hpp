// What keeps one destination of a server's archive up to date. It has no thread of its own, so the simulator can run it.
//
// Errors    Failures are returned, and the next call retries.
#pragma once

#include "base/result.hpp"
#include "base/time.hpp"
#include "storage/backup/format.hpp"
#include "storage/backup/store/store.hpp"
#include "storage/disk/file.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

namespace zabd::backup {

/// Must be thread-safe.
using OpenStore = std::function<std::unique_ptr<Store>()>;
using OnGap = std::function<void(const std::string& why)>;

/// The end of what a destination has.
struct Position {
    Name file{};  // the last archived file
    std::int64_t digest = 0;
    std::int64_t base_time_ms = 0;
    std::int64_t destination = 0;  // checksum of ArchiverOptions::destination
    HistoryId history{};           // 0.2.0 does not write it
    Timelines timelines{};         // since 0.4.0

    [[nodiscard]] Point point() const { return {file.zxid, digest, file.time_ms}; }
    static void fields(auto& self, auto&& visit) {
        visit(self.file.time_ms, self.file.zxid, self.file.server, self.file.kind, self.digest, self.base_time_ms,
              self.destination, self.history, self.timelines);
    }
    /// nullopt: the file is missing or malformed.
    static std::optional<Position> read(storage::FileSystem& files, const std::filesystem::path& file);
};

class Destination {
public:
    enum class Pace : std::uint8_t { kThrottled, kUnthrottled };
    virtual ~Destination() = default;

    /// On success, and if there is a position, the destination has everything that its source had at the call.
    virtual Result<void> archive_log(Instant now) = 0;
    /// nullopt: the destination has no base yet.
    [[nodiscard]] virtual const std::optional<Position>& position() const = 0;

    /// Whether continue_base() has work: a base, or the retention after it. archive_log() may make it true.
    [[nodiscard]] virtual bool base_is_due() const = 0;
    /// Does a short piece of that work, or waits shortly for it.
    virtual Result<void> continue_base(Instant now, Pace pace) = 0;

protected:
    static constexpr Millis kJobWaitMax{20};
    /// No log overlaps with a base that a command sends within this time. That spares most commands that cannot run
    /// twice at once.
    static constexpr Millis kCommandAlone{5000};
};

}  // namespace zabd::backup
