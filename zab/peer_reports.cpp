#include "zab/peer_reports.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

Support support_in(const wire::MemberReport& report, ServerId server) {
    if (std::ranges::count(report.enforcing_tenants, server) != 0) return Support::kTenants;
    return std::ranges::count(report.with_keeper_operations, server) != 0 ? Support::kKeeper : Support::kNothing;
}

}  // namespace

PeerReports::PeerReports(ServerId self, MemberSupport stored, Support own) : self_(self), support_(std::move(stored)) {
    support_[self] = own;
}

void PeerReports::on_report(ServerId from, const wire::MemberReport& report) {
    auto& peer = peers_[from];
    if (report.sender.epoch == 0) {
        peer.agrees.reset();  // it may come back with another tree
    } else {
        peer.remembered = report.sender;
    }
    peer.report = report;
    peer.age_rounds = 0;
    if (const auto& memory = report.memory; memory.smallest != 0)
        relayed_budgets_[static_cast<ServerId>(memory.smallest_voter)] = static_cast<std::uint64_t>(memory.smallest);
    support_[from] = std::max(support_in(report, from), Support::kKeeper);
    for (const auto server : report.with_keeper_operations) support_.try_emplace(server, support_in(report, server));
}

void PeerReports::on_leaders_report(const wire::MemberReport& report) {
    for (auto& [server, level] : support_)
        if (server != self_ && !peers_.contains(server)) level = support_in(report, server);
}

void PeerReports::next_round(Own own) {
    own_ = std::move(own);
    for (auto& [server, peer] : peers_) {
        if (peer.age_rounds <= kFreshRounds) ++peer.age_rounds;
        compare(peer, peer.report.sample_zxid, peer.report.sample_digest);
        compare(peer, peer.report.sender.zxid, peer.report.digest);
        if (!serves_with_us(peer)) peer.agrees.reset();
    }
    // Without an id, the majority may have another history, and ours may be the only copy.
    const bool diverged = own_.position.ensemble != 0 && is_majority([](const Peer& peer) {
                              return peer.agrees == false && peer.report.confirmed && !peer.report.corrupt;
                          });
    const bool replaceable =
        own_.corrupt && is_majority([](const Peer& peer) { return peer.agrees != false && !peer.report.corrupt; });
    rounds_to_repair_ = diverged || replaceable ? std::max(rounds_to_repair_ - 1, 0) : kRepairDelayRounds;
}

bool PeerReports::serves_with_us(const Peer& peer) const {
    const auto& theirs = peer.report.sender;
    return peer.age_rounds <= kFreshRounds && theirs.epoch != 0 && theirs.epoch == own_.position.epoch &&
           theirs.ensemble == own_.position.ensemble;
}

void PeerReports::compare(Peer& peer, Zxid zxid, std::int64_t digest) const {
    const auto own = std::ranges::lower_bound(own_.digests, zxid, {}, &DigestSample::zxid);
    if (own == own_.digests.end() || own->zxid != zxid || (peer.agrees && zxid < peer.compared_at)) return;
    peer.compared_at = zxid;
    peer.agrees = own->digest == static_cast<std::uint64_t>(digest);
}

bool PeerReports::is_majority(bool (*counts)(const Peer&), std::size_t own_votes) const {
    auto votes = own_votes;
    for (const auto& [server, peer] : peers_)
        if (own_.voters.contains(server) && serves_with_us(peer) && counts(peer)) ++votes;
    return 2 * votes > own_.voters.size();
}

wire::MemberReport PeerReports::report_for(ServerId receiver) const {
    wire::MemberReport report{
        .sender = own_.position, .corrupt = own_.corrupt, .memory = own_.memory, .from = self_, .to = receiver};
    for (const auto& [server, level] : support_) {
        if (level >= Support::kKeeper) report.with_keeper_operations.push_back(server);
        if (level >= Support::kTenants && supports(self_, Support::kTenants))
            report.enforcing_tenants.push_back(server);
    }
    if (const auto peer = peers_.find(receiver); peer != peers_.end()) report.receiver = peer->second.remembered;
    if (own_.digests.empty()) return report;
    const auto& sample = own_.digests[own_.digests.size() - std::min<std::size_t>(own_.digests.size(), 2)];
    report.digest = static_cast<std::int64_t>(own_.digests.back().digest);
    report.sample_zxid = sample.zxid;
    report.sample_digest = static_cast<std::int64_t>(sample.digest);
    report.confirmed = is_majority([](const Peer& peer) { return peer.agrees == true; }, own_.voters.count(self_));
    return report;
}

std::uint64_t PeerReports::state_bytes_max_of(ServerId server) const {
    if (const auto peer = peers_.find(server); peer != peers_.end())
        return static_cast<std::uint64_t>(peer->second.report.memory.own);
    const auto received = relayed_budgets_.find(server);
    return received == relayed_budgets_.end() ? 0 : received->second;
}

std::uint64_t PeerReports::memory_capacity_of(ServerId server) const {
    const auto peer = peers_.find(server);
    if (peer == peers_.end() || !serves_with_us(peer->second)) return 0;
    return static_cast<std::uint64_t>(peer->second.report.memory.reach);
}

bool PeerReports::all_have_reported(const std::set<ServerId>& servers) const {
    return std::ranges::all_of(servers, [this](ServerId server) { return server == self_ || peers_.contains(server); });
}

bool PeerReports::supports(ServerId server, Support level) const {
    const auto known = support_.find(server);
    return known != support_.end() && known->second >= level;
}

std::size_t PeerReports::count(bool agreeing) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(peers_, [&](const auto& entry) { return entry.second.agrees == agreeing; }));
}

std::map<ServerId, Zxid> PeerReports::differing() const {
    std::map<ServerId, Zxid> found;
    for (const auto& [server, peer] : peers_)
        if (peer.agrees == false) found[server] = peer.compared_at;
    return found;
}

}  // namespace zabd::zab
