// The core's part of the health record. It finds out whether writes are accepted by running their admission checks.
#include "base/text.hpp"
#include "core/core_impl.hpp"
#include "core/inspect/inspect.hpp"
#include "core/keeper_flags.hpp"
#include "zab/ensemble_id.hpp"
#include "zab/history.hpp"
#include "zab/tenant_guard.hpp"
#include "znode/sequence_counter.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::core {
namespace {

using wire::HealthRecord;

/// A server takes writes if it would admit one of this size.
constexpr std::size_t kSmallWriteBytes = 1024;
constexpr std::size_t kSmallNameBytes = 64;
/// Longer than the slowest fsyncs with which an ensemble still works.
constexpr Millis kWriteStallMax{5000};
/// The same if a full disk explains it.
constexpr Millis kFullDiskStallMax{300};
constexpr std::size_t kLongListsNamed = 3;
constexpr auto kFullDiskText = "the disk is full. Free at least one log segment (preAllocSize)";

std::string unserved_text(const Status& status, const zab::QuorumPeer& zab) {
    if (status.state == ServerState::kReadOnly) return "no quorum: only read-only clients are served";
    if (status.partitioned) return "no quorum: heartbeats of the leader or of its followers are missing";
    if (status.lag > zab::Lag::kSlow)
        return "the server lags by " + std::to_string(status.lag.count()) + " ms: check its disk and network";
    const auto why = zab.why_not_serving();
    if (status.state != ServerState::kLooking) return why.empty() ? "the server is catching up" : why;
    return zab.awaits_election() ? "there is " + why : "there is no leader: " + why;
}

/// A learner accepts proposals without checking for disk space, so its full disk stalls writes instead of refusing
/// them.
bool depends_on_full_disk(const zab::QuorumPeer& zab) {
    if (zab.role() != zab::Role::kLeading) return zab.disk_full();
    const auto learners = zab.learners();
    std::set with_space{zab.leader().value()};
    for (const auto& learner : learners)
        if (learner.votes && !learner.disk_full) with_space.insert(learner.server);
    return std::ranges::any_of(learners, &zab::LearnerStatus::disk_full) &&
           !zab.members().joint().has_quorum(with_space);
}

std::optional<HealthRecord::Refusal> write_refusal(const Status& status, const Pipeline& pipeline,
                                                   const StateMemoryBudget& memory_budget, const RequestRouter& router,
                                                   Millis stalled) {
    using enum wire::RefusalKind;
    if (!status.serving || status.state == ServerState::kLooking || status.state == ServerState::kReadOnly)
        return {{kNotServing, unserved_text(status, pipeline.zab())}};
    if (!router.has_log_space_for(wire::OpCode::kSetData, kSmallWriteBytes)) return {{kDisk, kFullDiskText}};
    if (stalled > kFullDiskStallMax && depends_on_full_disk(pipeline.zab()))
        return {{kStalled, "writes wait for a full disk. Free at least one log segment (preAllocSize) on each member"}};
    if (stalled > kWriteStallMax)
        return {{kStalled, "no write has completed for " + std::to_string(stalled.count() / 1000) +
                               " s. Check the disks of the members, and the network"}};
    const auto node_bytes = znode::new_node_bytes(kSmallNameBytes, kSmallWriteBytes);
    if (auto why = memory_budget.why_full(pipeline.machine().memory_bytes(), node_bytes); !why.empty())
        return {{kMemory, std::move(why)}};
    return std::nullopt;
}

std::string_view why_refused(ServerId server, const zab::QuorumPeer& zab) {
    if (zab.refuses_for_replaced_data(server)) return zab::kHasReplacedData;
    return zab.serving() && zab.refuses_for_tenants(server) ? zab::kRefusedForTenants : "";
}

void add_members(HealthRecord& record, const zab::QuorumPeer& zab) {
    const auto membership = zab.members().in_force().membership;
    record.voters = membership.voters();
    record.observers = membership.observers();
    for (const auto& learner : zab.learners()) {
        if (learner.up_to_date)
            record.learners.push_back(
                {learner.server, zab::records_between(learner.acked, zab.zxid_proposed()), learner.lag});
    }
    for (const auto& [server, zxid] : zab.peer_reports().differing()) record.differing.insert(server);
    record.unheard = zab.unheard();
    for (const auto& [server, time] : zab.round_trips().measured())
        if (membership.votes(server) || membership.observers().contains(server)) record.round_trips[server] = time;
    if (zab.serving() && !membership.has_quorums_of(zab.members().committed().membership))
        record.warnings.push_back(
            {wire::WarningKind::kMembers, "this server's lines are not in force, because the ensemble has the voters " +
                                              zab::voters_text(membership) +
                                              ". Restart each member with the same server lines"});
    for (const auto& servers : {record.voters, record.observers})
        for (const auto server : servers)
            if (const auto why = why_refused(server, zab); !why.empty())
                record.warnings.push_back(
                    {wire::WarningKind::kMembers, zab::server_name(server) + " " + std::string(why)});
    if (const auto server = zab.serves_replaced_history(); server && zab.serving())
        record.warnings.push_back(
            {wire::WarningKind::kHistory, "split brain: " + zab::server_name(*server) +
                                              " still serves the history that a restore or recovery has replaced. Stop "
                                              "the side that clients must not use"});
    for (const auto voter : membership.voters()) {
        if (!zab.could_not_lead(voter)) continue;
        record.warnings.push_back({wire::WarningKind::kPort,
                                   "server " + std::to_string(std::to_underlying(voter)) +
                                       " was elected but could not lead: its quorum port cannot be reached. Check the "
                                       "firewall and its server line"});
    }
}

/// Only a leader has learners, so only it advises. The round trips assume that all voters are up.
std::string placement_advice(const HealthRecord& record, const zab::QuorumPeer& zab) {
    const auto& membership = zab.members().committed().membership;
    const auto nearer = zab.round_trips().nearer_than(record.id, membership);
    if (!nearer || zab.synced_voters() + 1 < membership.voters().size()) return {};
    const auto time_of = [&](ServerId voter) {
        return std::to_string(zab.round_trips().to_quorum(voter, membership).value().count()) + " ms";
    };
    return "the leader reaches a quorum in " + time_of(record.id) + ", and " + zab::server_name(*nearer) +
           " would in " + time_of(*nearer) +
           ". For faster writes, run zabctl step-down, or give that member a higher zabd.leaderPriority";
}

void add_node_warnings(HealthRecord& record, const znode::Tree& tree, const auto& shown) {
    if (const auto fullest = tree.inventory().fullest_sequence(); fullest.percent >= znode::kSequenceWarningPercent)
        record.warnings.push_back({wire::WarningKind::kSequence,
                                   "a sequence counter is " + std::to_string(fullest.percent) + "% used at " +
                                       shown(tree.path_of(tree.at(fullest.slot))) +
                                       ". At 100%, sequential creates are refused there: delete the node when it is "
                                       "empty, and create it again"});
    std::size_t named = 0;
    for (const auto& path : tree.store().long_lists()) {
        if (++named > kLongListsNamed) break;
        const auto bytes = tree.store().child_list_bytes(*tree.find(path));
        record.warnings.push_back({wire::WarningKind::kChildList,
                                   "the child list of " + shown(path) + " takes " + std::to_string(bytes >> 10) +
                                       " KiB. Java clients fail on more than 1024 KiB: delete children (zabctl "
                                       "deleteall --older-than), or raise the clients' jute.maxbuffer"});
    }
}

}  // namespace

HealthRecord Inspector::health(bool admits_anonymous) const {
    const auto& pipeline = core_.pipeline_;
    const auto& zab = pipeline.zab();
    const auto current = status();
    HealthRecord record{
        .id = core_.options_.zab.self,
        .epoch = current.epoch,
        .leader = current.leader,
        .lag = current.lag,
        .refusal = write_refusal(current, pipeline, core_.memory_budget_, core_.router_, core_.progress_.stalled())};
    if (backlogged()) record.refusal = {wire::RefusalKind::kNotServing, unserved_text(current, zab)};
    if (!zab.hard_state().mixed()) record.history = zab::lineage_of(zab.hard_state(), zab.zxid_proposed()).id;
    if (!pipeline.standalone()) add_members(record, zab);
    if (core_.options_.zab.priority == 0) record.advice = placement_advice(record, zab);

    record.ignores_quotas = !core_.options_.prepare.enforce_quota && pipeline.machine().state().tenants.empty();
    if (const auto& delay = core_.clients_.lock_delay(); delay.active()) {
        record.locks_delayed = true;
        record.warnings.push_back({wire::WarningKind::kHistory, delay.text()});
    }
    if (zab.disk_full()) record.warnings.push_back({wire::WarningKind::kDiskFull, kFullDiskText});
    if (auto text = core_.memory_budget_.shortage(pipeline.machine().memory_bytes()); !text.empty())
        record.warnings.push_back({wire::WarningKind::kMemory, std::move(text)});
    if (current.digest_mismatches != 0)
        record.warnings.push_back({wire::WarningKind::kCorruption,
                                   "the tree has differed from that of a ZooKeeper leader. See this server's log"});
    if (const auto path = misleading_keeper_node(pipeline))
        record.warnings.push_back({wire::WarningKind::kKeeperFlags,
                                   "the stored node " + std::string(*path) +
                                       " makes ClickHouse use operations that not every member has. Delete it"});
    add_node_warnings(record, pipeline.machine().state().tree, [&](const std::string& path) {
        const auto shown = public_path(path, admits_anonymous);
        if (!shown.ends_with(kHiddenRest)) return printable(shown);
        return printable(shown.substr(0, shown.size() - kHiddenRest.size())) + "/...";
    });
    return record;
}

}  // namespace zabd::core
