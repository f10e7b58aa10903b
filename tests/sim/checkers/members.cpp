#include "tests/sim/checkers/members.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace zabd::sim {

void MembersChecker::on_batch_end(const BatchEnd& end, const Model&) {
    durable_[end.server] = std::max(durable_[end.server], end.disk.log_durable);
    const auto& members = end.core.inspect().members().committed();
    const auto version = members.version();
    if (std::exchange(known_[end.server], version) == version || version == Zxid{}) return;
    const auto [entry, first] = versions_.try_emplace(version, members);
    if (entry->second.lines != members.lines)
        violated("I-MEMBERS",
                 fmt::format("server {} has other members as version {:#x}", number(end.server), version.value));
    if (!first || versions_.size() == 1) return;
    if (version.counter() == 0 || std::next(entry) != versions_.end())
        violated("I-MEMBERS", fmt::format("version {:#x} does not follow the one before", version.value));
    check_change(std::prev(entry)->second, members, end.history);
}

void MembersChecker::check_change(const zab::Configuration& before, const zab::Configuration& after,
                                  const History& history) const {
    for (const auto* members : {&before, &after})
        if (members->membership.committed(durable_) < after.version())
            violated("I-MEMBERS", fmt::format("{:#x} is committed without a quorum of version {:#x}",
                                              after.version().value, members->version().value));
    const auto asked =
        wire::decoded<wire::ReconfigRequest>(history.record(after.version()).request->body)->config_version;
    if (asked != -1 && std::cmp_not_equal(asked, before.version().value))
        violated("I-MEMBERS", fmt::format("a change of version {:#x} is made to {:#x}", asked, before.version().value));
}

void MembersChecker::on_recovery(const Recovery& recovery, const Model&) {
    const auto forgotten = versions_.upper_bound(recovery.core.inspect().members().latest().version());
    if (forgotten != versions_.end() && forgotten->first <= recovery.zxid)
        violated("I-MEMBERS", fmt::format("server {} starts at {:#x} without version {:#x}", number(recovery.server),
                                          recovery.zxid.value, forgotten->first.value));
}

void MembersChecker::on_quiet(const Model&) {
    for (const auto& [server, version] : known_)
        if (version != versions_.rbegin()->first && versions_.rbegin()->second.lines.servers.contains(server))
            violated("I-MEMBERS",
                     fmt::format("server {} ends with the old version {:#x}", number(server), version.value));
}

}  // namespace zabd::sim
