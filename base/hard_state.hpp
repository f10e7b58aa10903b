// What a server must remember besides its log and checkpoint.
#pragma once

#include "base/ids.hpp"
#include "base/lineage.hpp"
#include "base/timeline.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace zabd {

/// The key of session passwords. All members of an ensemble have the same one.
inline constexpr std::size_t kClusterSecretBytes = 32;
using ClusterSecret = std::array<unsigned char, kClusterSecretBytes>;

/// What a server has beyond ZooKeeper. Each level includes those before it.
enum class Support : std::uint8_t {
    kNothing,
    kKeeper,   // the operations of wire/keeper.hpp
    kTenants,  // it enforces tenants
};
/// Without an entry, a server's support is unknown.
using MemberSupport = std::map<ServerId, Support>;
inline constexpr std::size_t kMemberSupportMax = 120;  // entries that can be stored

/// A file copy may lack promises and transactions that the server has acknowledged since it was taken.
enum class Provenance : std::uint8_t {
    kOwn,           // or synchronised since
    kCopy,          // see storage/origin.hpp
    kCopyPromised,  // it has accepted an epoch since
};

inline constexpr std::chrono::seconds kFormerTimeoutMax{(1 << 14) - 1};  // that can be stored

struct HardState {
    Epoch accepted_epoch = 0;  // highest that this server promised to take part in; it refuses lower ones
    Epoch current_epoch = 0;   // the epoch whose initial history is in the log. Never above accepted_epoch
    bool has_history = false;  // log and checkpoint hold all that this server ever acknowledged
    ClusterSecret secret{};
    /// Set if the checkpoint was made from a snapshot that a ZooKeeper server wrote while transactions were being
    /// applied. Such a checkpoint is consistent only together with the log up to here. kZxidUnknown: the leader has not
    /// said yet how far.
    Zxid fuzzy_until{};
    /// That snapshot may also contain transactions that never committed: no leader has confirmed it yet.
    bool provisional = false;
    /// A ZooKeeper server was a member after `mixed_from` and up to `mixed_until`; kZxidUnknown: one still is. Sessions
    /// that were open in this time accept passwords as ZooKeeper makes them.
    Zxid mixed_from{};
    Zxid mixed_until{};
    std::string members{};  // zab::ConfigurationTracker::stored()
    Lineage lineage{};      // without an id if the key's number says all: see zab::lineage_of()
    Timelines timelines{};
    bool fenced = false;  // this history has met its successor (zab/succession.hpp)
    /// Of the other members (zab/peer_reports.hpp). It may be lost, for example in a downgrade.
    MemberSupport member_support{};
    Provenance provenance = Provenance::kOwn;
    /// The longest timeout among the sessions that the restore of this history has ended.
    std::chrono::seconds former_timeout{0};
    /// The state has tenants, or a record in the log adds one (zab/tenant_guard.hpp).
    bool has_tenants = false;

    [[nodiscard]] bool mixed() const { return mixed_until == kZxidUnknown; }
    /// A ZooKeeper server was a member at this zxid, or later.
    [[nodiscard]] bool mixed_since(Zxid zxid) const { return zxid <= mixed_until; }
    friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace zabd
