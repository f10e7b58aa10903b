// Decides how much of the transaction log must be kept: for recovery, for learners and for backups (hazard Z-22). Of
// the rest, the log keeps storage::LogOptions::retain_bytes.
//
// Invariant The log is never discarded beyond the durable checkpoint.
#pragma once

#include "base/assert.hpp"
#include "base/ids.hpp"

#include <algorithm>
#include <optional>

namespace zabd::server {

class LogRetention {
public:
    /// The zxids after which readers need the log.
    struct Readers {
        Zxid learners = kZxidUnknown;
        Zxid backups = kZxidUnknown;  // ignored while the disk is full or the log is too large
        bool log_too_large = false;
    };

    /// The zxid through which the log may remove its records, if that has advanced.
    [[nodiscard]] std::optional<Zxid> advance(Zxid checkpointed, const Readers& readers, bool disk_full) {
        ZABD_ASSERT(zxid_discarded_ <= checkpointed);
        const bool backups_count = !disk_full && !readers.log_too_large;
        const auto zxid = std::min({checkpointed, readers.learners, backups_count ? readers.backups : kZxidUnknown});
        if (zxid <= zxid_discarded_) return std::nullopt;
        zxid_discarded_ = zxid;
        return zxid;
    }

private:
    Zxid zxid_discarded_;
};

}  // namespace zabd::server
