// Decides how much of the transaction log must be kept: for recovery, for learners, for backups (hazard Z-22) and
// for file copies. Of the rest, the log keeps storage::LogOptions::retain_bytes, or more for feeds (feed_reach.hpp).
//
// Invariant The log is never discarded beyond the durable checkpoint.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

namespace zabd::server {

class LogRetention {
public:
    /// The zxids after which readers need the log.
    struct Readers {
        Zxid learners = kZxidUnknown;
        std::vector<Zxid> backups{};                   // ascending; ignored while the disk is full
        std::uint64_t log_bytes = 0;                   // without what is kept only for feeds
        std::uint64_t log_mebibytes_max = UINT64_MAX;  // for backups
        Zxid file_copies = kZxidUnknown;               // ignored while the disk is full
        std::uint64_t file_copies_bytes = 0;  // of `log_bytes`. They do not count against the limit for backups
    };

    /// The zxid through which the log may remove its records, if that has advanced.
    [[nodiscard]] std::optional<Zxid> advance(Zxid checkpointed, const Readers& readers, bool disk_full) {
        ZABD_ASSERT(zxid_discarded_ <= checkpointed);
        const auto optional = disk_full ? kZxidUnknown : std::min(for_backups(readers), readers.file_copies);
        const auto zxid = std::min({checkpointed, readers.learners, optional});
        if (zxid <= zxid_discarded_) return std::nullopt;
        zxid_discarded_ = zxid;
        return zxid;
    }

private:
    /// A destination of the archive that exceeds the limit must not cost a healthy one its log. So only the slowest
    /// loses it at the limit, and the others a quarter above.
    [[nodiscard]] static Zxid for_backups(const Readers& readers) {
        const auto exceeds = [&](std::uint64_t bytes) { return bytes >> 20 >= readers.log_mebibytes_max; };
        const auto bytes = readers.log_bytes - std::min(readers.log_bytes, readers.file_copies_bytes);
        if (exceeds(bytes - bytes / 5)) return kZxidUnknown;
        const std::size_t dropped = exceeds(bytes) ? 1 : 0;
        return dropped < readers.backups.size() ? readers.backups[dropped] : kZxidUnknown;
    }

    Zxid zxid_discarded_;
};

}  // namespace zabd::server
