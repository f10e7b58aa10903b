// A server's health record. The core builds it, the shells add warnings, and /readyz, zabctl, the admin UI and the
// metrics display it.
//
// Format    Lines of "Name: value", after those of srvr (docs/monitoring.md). A reader skips names that it does not
//           know.
// Rules     Anybody who can connect to a client port can read the record. So texts name no file, no setting's value and
//           no hidden node.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "base/time.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// In both enums, kOther stands for a kind that a later release has added.
enum class RefusalKind : std::uint8_t { kNotServing, kStalled, kDisk, kMemory, kOther };
inline constexpr std::array<std::string_view, 4> kRefusalNames{"not_serving", "stalled", "disk", "memory"};
static_assert(kRefusalNames.size() == static_cast<std::size_t>(RefusalKind::kOther));

enum class WarningKind : std::uint8_t {
    kDiskFull,
    kDiskSpace,
    kMemory,
    kSequence,
    kChildList,
    kCertificate,
    kArchive,
    kCorruption,
    kRestart,
    kPort,
    kKeeperFlags,
    kMembers,
    kHistory,
    kHang,
    kCredential,
    kOther,
};
inline constexpr std::array<std::string_view, 15> kWarningNames{
    "disk_full", "disk_space", "memory",       "sequence", "child_list", "certificate", "archive",   "damage",
    "restart",   "port",       "keeper_flags", "members",  "history",    "hang",        "credential"};
static_assert(kWarningNames.size() == static_cast<std::size_t>(WarningKind::kOther));

[[nodiscard]] std::string_view kind_name(RefusalKind kind);
[[nodiscard]] std::string_view kind_name(WarningKind kind);

template <class Kind>
struct HealthFinding {
    Kind kind{};
    std::string text;  // one line: the cause, and what to do
    friend bool operator==(const HealthFinding&, const HealthFinding&) = default;
};

struct HealthRecord {
    using Refusal = HealthFinding<RefusalKind>;
    using Warning = HealthFinding<WarningKind>;
    struct Learner {
        ServerId id{};
        std::uint64_t lag_txns = 0;
        Millis lag{0};
        friend bool operator==(const Learner&, const Learner&) = default;
    };

    ServerId id{};
    HistoryId history = HistoryId::kNone;  // also none while ZooKeeper is a member, which knows no such id
    Epoch epoch = 0;
    std::set<ServerId> voters{};  // empty: it is standalone
    std::set<ServerId> observers{};
    std::optional<ServerId> leader{};  // while it serves in an ensemble
    Millis lag{0};                     // see zab::Lag
    std::vector<Learner> learners{};   // of a leader: those that are synchronised
    std::set<ServerId> differing{};    // members that had another digest at the same zxid
    std::set<ServerId> unheard{};      // voters that do not answer on the election port
    std::optional<Refusal> refusal{};  // nullopt: it accepts writes
    std::vector<Warning> warnings{};   // problems that need attention soon
    bool checking = false;             // the files are being rechecked: ask again for their warnings
    bool declared_members = false;     // it has zabd.wantedMembersFile
    bool plaintext_too = false;        // it serves TLS, but other machines can also connect without
    bool locks_delayed = false;        // see core::LockDelay
    bool ignores_quotas = false;       // as the leader, it would allow writes over a hard quota

    std::map<ServerId, Millis> round_trips{};  // to other members
    std::string advice{};  // how a healthy ensemble could be faster. Unlike a warning, it raises no alert

    /// Each returns nullptr if there is none.
    [[nodiscard]] const Learner* learner(ServerId server) const;
    [[nodiscard]] const Warning* warning(WarningKind kind) const;

    friend bool operator==(const HealthRecord&, const HealthRecord&) = default;
};

[[nodiscard]] std::string health_lines(const HealthRecord& record);
/// nullopt: the text has no record, or a truncated one. Findings are reduced to printable ASCII.
[[nodiscard]] std::optional<HealthRecord> parse_health_lines(std::string_view text);

}  // namespace zabd::wire
