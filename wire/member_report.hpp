// What a zabd member reports of its state on the election port, at the end of each notification or alone
// (docs/internals/zab.md).
#pragma once

#include "base/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// A member's position in the history.
struct HistoryPosition {
    std::int64_t ensemble = 0;
    std::int64_t epoch = 0;  // the current one. 0: not known
    Zxid zxid{};

    static void fields(auto& self, auto&& visit) { visit(self.ensemble, self.epoch, self.zxid); }
};

/// Memory budgets: the largest state that servers can hold, in bytes. 0: unlimited.
struct MemoryShares {
    std::int64_t own = 0;
    std::int64_t smallest_voter = 0;  // the known voter with the smallest budget, and that budget
    std::int64_t smallest = 0;
    std::int64_t reach = 0;  // the sender's state plus its free memory now

    friend bool operator==(const MemoryShares&, const MemoryShares&) = default;
};

/// Measures the round trips between members (zab/round_trips.hpp).
struct ReportTiming {
    struct RoundTrip {
        std::int32_t server = 0;
        std::int32_t ms = 0;
        static void fields(auto& self, auto&& visit) { visit(self.server, self.ms); }
    };
    std::int64_t clock_ms = 0;
    bool echoes = false;
    std::int64_t echo_ms = 0;              // the clock in the receiver's last report, plus the time since that arrived
    std::vector<RoundTrip> round_trips{};  // of the sender

    static void fields(auto& self, auto&& visit) { visit(self.clock_ms, self.echoes, self.echo_ms, self.round_trips); }
};

struct MemberReport {
    HistoryPosition receiver{};  // as the receiver last reported it
    HistoryPosition sender{};    // applied; empty while it does not serve
    std::int64_t digest = 0;
    Zxid sample_zxid{};  // the last zxid at which all members keep their digest
    std::int64_t sample_digest = 0;
    bool confirmed = false;  // a majority has the sender's digest
    bool corrupt = false;    // the sender's files are
    MemoryShares memory{};
    ServerId from{};
    ServerId to{};  // whom the sender takes the receiver for
    /// The members that the sender knows to have the operations of keeper.hpp, itself included.
    std::vector<ServerId> with_keeper_operations{};
    bool plaintext = false;  // clients on other machines can connect without TLS
    ReportTiming timing{};
    /// The same for the members that enforce tenants. It follows the fields, and 0.6.0 neither sends nor reads it.
    std::vector<ServerId> enforcing_tenants{};
    bool too_old = false;  // it lacks fields, so the sender is zabd before 0.6.0

    static void fields(auto& self, auto&& visit) {
        bool always = true;  // 0.6.0 reads it
        visit(self.receiver, self.sender, self.digest, self.sample_zxid, self.sample_digest, self.confirmed,
              self.corrupt, self.memory.own, self.memory.smallest_voter, self.memory.smallest, always,
              self.memory.reach, always, self.from, self.to, self.with_keeper_operations, self.plaintext, self.timing);
    }
};

/// Encodes the report as the trailer of a frame on the election port.
[[nodiscard]] std::string report_trailer(const MemberReport& report);
/// Removes the trailer from the frame and decodes it. nullopt: there is none.
std::optional<MemberReport> cut_report(std::string_view& frame);

}  // namespace zabd::wire
