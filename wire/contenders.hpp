// The names of contenders: the nodes below one path that queue for a lock, for leadership or for a semaphore's lease.
//
// Format    N is the number that the server appends to a sequential node: ten digits, or a sign and digits if negative.
//             _c_<uuid>-lock-N, latch-N, __READ__N, __WRIT__N   Curator, with or without the protecting prefix
//             _c_<32 hex>-lock-N                                go-zk
//             <32 hex>__lock__N, <32 hex>__rlock__N             kazoo
//             x-<session>-N, n_N                                the lock and election of ZooKeeper's own recipes
//             ...lease-N, ...-of<limit>-lease-N                 a lease of Curator's semaphore, and of ours
//           No name is ordered in the same way by Curator and kazoo, so a contender that both must respect has two
//           nodes, which one transaction creates: its own in Curator's form, and its twin,
//             twin_c_<uuid>-__lock__-0000000000, or with __rlock__
//           Curator sorts a twin after all contenders, and zabd's recipes never wait for a twin.
//           kazoo and go-zk sort this name first, which is right unless one of theirs is ahead. See Place::better_twin
//           for that case.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace zabd::wire {

/// What the name of a twin begins with. The unique prefix of its contender's name follows.
inline constexpr std::string_view kTwinPrefix = "twin";
inline constexpr std::size_t kUniquePrefixBytes = 40;  // "_c_<uuid>-"
/// The end of a new twin's name. kazoo compares it as text, and go-zk reads the number after the last "-" or "__".
inline constexpr std::string_view kFirstPlace = "-0000000000";
inline constexpr std::size_t kNumberDigits = 10;  // at least; the server pads with zeros to this width, sign included

/// The library whose naming convention a node follows.
enum class Dialect : std::uint8_t { kCurator, kGoZk, kKazoo, kZooKeeper };

/// Whether a contender wants the lock for itself, shares it with other readers, or is one of a semaphore's leases.
enum class Share : std::uint8_t { kExclusive, kShared, kLease };

struct Contender {
    std::string name;
    Dialect dialect{};
    Share share{};
    std::int32_t number = 0;
    std::optional<std::size_t> limit{};  // of a lease that tells it
    Zxid czxid{};                        // set only if the numbers do not tell the order
    std::string twin{};                  // its name, if a ContenderQueue has found one

    friend bool operator==(const Contender&, const Contender&) = default;
};

/// nullopt: not the name of a contender for a lock or for leadership.
[[nodiscard]] std::optional<Contender> parse_contender(std::string_view name);
[[nodiscard]] std::optional<Contender> parse_lease(std::string_view name);
[[nodiscard]] bool is_twin(std::string_view name);

/// The part of a lease's name between its unique prefix and its number. Curator ignores the limit in it.
[[nodiscard]] std::string lease_base(std::size_t limit);

}  // namespace zabd::wire
