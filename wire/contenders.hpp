// Contenders: the nodes below one path that queue for a lock or for leadership. This file parses and orders their
// names.
//
// Effects   none.
// Format    N is the number that the server appends to a sequential node: ten digits, or a sign and digits if negative.
//             _c_<uuid>-lock-N, latch-N, __READ__N, __WRIT__N   Curator, with or without the protecting prefix
//             _c_<32 hex>-lock-N                                go-zk
//             <32 hex>__lock__N, <32 hex>__rlock__N             kazoo
//             x-<session>-N, n_N                                the lock and election of ZooKeeper's own recipes
//           Nodes with any other name are ignored.
//           No name is ordered in the same way by Curator and kazoo, so a contender that both must respect has two
//           nodes, which one transaction creates: its own in Curator's form, and its twin,
//             twin_c_<uuid>-__lock__-0000000000, or with __rlock__
//           Curator sorts a twin after all contenders, and this library never waits for a twin.
//           kazoo and go-zk sort this name first, which is right unless one of theirs is ahead. See fitting_twin() for
//           that case. Until the twin is renamed, kazoo mistakes it for the holder, and its non-blocking acquire fails.
//           So that not both fail, our contender then waits 200 ms, even with a time limit of zero.
//           Curator lists twins as further participants. On ZooKeeper servers, kazoo's contenders() may list ours in
//           the wrong order. A grant is lost with either node, and a fenced write checks the one in Curator's form.
// Order     by N, which comes from the parent's signed 32-bit counter. After 2147483647 numbers become negative and may
//           repeat; then only the nodes' czxids tell which node was created first.
#pragma once

#include "base/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

/// What the name of a twin begins with. The unique prefix of its node's name follows.
inline constexpr std::string_view kTwinPrefix = "twin";
// kazoo compares it as text, and go-zk reads the number after the last "-" or "__".
inline constexpr std::string_view kFirstPlace = "-0000000000";

/// The library whose naming convention a node follows.
enum class Dialect : std::uint8_t { kCurator, kGoZk, kKazoo, kZooKeeper };

/// Whether a contender wants the lock for itself, or shares it with other readers.
enum class Share : std::uint8_t { kExclusive, kShared };

struct Contender {
    std::string name;
    Dialect dialect{};
    Share share{};
    std::int32_t number = 0;
    Zxid czxid{};        // the caller sets it before order_by_czxid()
    std::string twin{};  // the name of its twin, if parse_contenders() has found one

    friend bool operator==(const Contender&, const Contender&) = default;
};

/// nullopt: not the name of a contender.
std::optional<Contender> parse_contender(std::string_view name);

bool is_twin(std::string_view name);

/// The contenders among a node's children, ordered by number.
std::vector<Contender> parse_contenders(const std::vector<std::string>& children);

/// False if the counter has wrapped, so that order_by_czxid() is needed. (A reader and a writer with the same number do
/// not mean that. If the owner of Curator's write lock also takes the read lock, both have the same number.)
bool numbers_tell_order(const std::vector<Contender>& contenders);

void order_by_czxid(std::vector<Contender>& contenders);

/// True if the queue has contenders of kazoo, and contenders of Curator or go-zk without a twin. The two ignore each
/// other's nodes, so two clients may hold the lock at the same time.
bool mixes_blind_dialects(const std::vector<Contender>& contenders);

std::optional<std::size_t> place_of(const std::vector<Contender>& ordered, std::string_view name);

/// The contender that the one at `place` waits for: the previous one, or for a reader the nearest writer before it.
/// nullptr: it need not wait.
const Contender* blocker_of(const std::vector<Contender>& ordered, std::size_t place);

/// The twin that the contender at `place` needs in this queue. After a node that kazoo orders by number, the
/// twin ends in __lock__N with the contender's own number. Earlier versions of go-zk fail on that name, so after their
/// contender there is no twin: empty.
std::string fitting_twin(const std::vector<Contender>& ordered, std::size_t place);

}  // namespace zabd::wire
