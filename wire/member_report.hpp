// What a zabd member reports of its state on the election port, at the end of each notification or alone (docs/zab.md).
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

/// How far a member has come.
struct Standing {
    std::int64_t ensemble = 0;
    std::int64_t epoch = 0;  // the current one. 0: not known
    Zxid zxid{};

    static void fields(auto& self, auto&& visit) { visit(self.ensemble, self.epoch, self.zxid); }
};

/// The largest state that servers have memory for, in bytes. 0: any.
struct MemoryShares {
    std::int64_t own = 0;
    std::int64_t smallest_voter = 0;  // that the sender knows of, and its share
    std::int64_t smallest = 0;
    std::int64_t reach = 0;  // by the memory that the sender has free now. Sent late, where 0.3.0 does not read

    static void fields(auto& self, auto&& visit) { visit(self.own, self.smallest_voter, self.smallest); }
    friend bool operator==(const MemoryShares&, const MemoryShares&) = default;
};

struct MemberReport {
    Standing receiver{};  // as it last reported itself
    Standing sender{};    // applied; empty while it does not serve
    std::int64_t digest = 0;
    Zxid sample_zxid{};  // the last one at which all members keep their digest
    std::int64_t sample_digest = 0;
    bool confirmed = false;  // a majority has the sender's digest
    bool damaged = false;    // the sender's files are
    // After the fields, where 0.2.0 does not read:
    MemoryShares memory{};
    bool takes_messages = true;  // member_message.hpp
    bool checks_czxids = true;   // czxid_conditions.hpp

    static void fields(auto& self, auto&& visit) {
        visit(self.receiver, self.sender, self.digest, self.sample_zxid, self.sample_digest, self.confirmed,
              self.damaged);
    }
};

/// For the end of a frame on the election port.
[[nodiscard]] std::string report_trailer(const MemberReport& report);
/// Removes it from the frame. nullopt: there is none.
std::optional<MemberReport> cut_report(std::string_view& frame);

}  // namespace zabd::wire
