// What a learner has received while it synchronises, and has not written yet. Its leader sends snapshot and transactions
// as fast as the link allows, so the learner stops reading while they are too many.
//
// Effects   none.
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>

namespace zabd::server {

class SyncBacklog {
public:
    static constexpr std::uint64_t kBytesMax = 8 << 20;

    /// A link to a leader has opened.
    void begin() { record_bytes_ = 0; }
    void note_record(Zxid zxid, std::uint64_t bytes) {
        if (!record_bytes_) return;
        *record_bytes_ += bytes;
        zxid_last_ = zxid;
    }
    /// The learner serves.
    void end() { record_bytes_.reset(); }

    /// `image_bytes` wait for the installer, and the log is `durable` so far.
    [[nodiscard]] bool is_full(std::uint64_t image_bytes, Zxid durable) {
        if (!record_bytes_) return false;
        if (durable >= zxid_last_) record_bytes_ = 0;
        return image_bytes + *record_bytes_ >= kBytesMax;
    }

private:
    std::optional<std::uint64_t> record_bytes_;  // since the log last had them all. nullopt: it does not synchronise
    Zxid zxid_last_;
};

}  // namespace zabd::server
