#include "backup/member_review.hpp"

#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::backup {
namespace {

constexpr std::string_view kReportMark = "zabd-rep";
constexpr std::size_t kReportEndBytes = 4 + kReportMark.size();

}  // namespace

std::string report_trailer(const MemberReport& report) {
    const auto bytes = wire::encoded(report);
    return bytes + wire::encoded(static_cast<std::int32_t>(bytes.size())) + std::string(kReportMark);
}

std::optional<MemberReport> cut_report(std::string_view& frame) {
    if (frame.size() < kReportEndBytes || !frame.ends_with(kReportMark)) return std::nullopt;
    const auto end = frame.size() - kReportEndBytes;
    const auto length = load_big_endian<std::uint32_t>(frame.data() + end);
    auto report = length <= end ? wire::decoded<MemberReport>(frame.substr(end - length, length)) : std::nullopt;
    if (report) frame = frame.substr(0, end - length);
    return report;
}

bool is_old_copy(const Standing& start, const MemberReport& report) {
    const auto& known = report.receiver;
    return known.ensemble == start.ensemble && std::pair(start.epoch, start.zxid) < std::pair(known.epoch, known.zxid);
}

void MemberReview::on_report(ServerId from, const MemberReport& report) {
    auto& peer = peers_[from];
    if (report.sender.epoch == 0) {
        peer.agrees.reset();  // it may come back with another tree
    } else {
        peer.remembered = report.sender;
    }
    peer.report = report;
    peer.age_rounds = 0;
}

void MemberReview::next_round(Own own) {
    own_ = std::move(own);
    for (auto& [server, peer] : peers_) {
        if (peer.age_rounds <= kFreshRounds) ++peer.age_rounds;
        compare(peer, peer.report.sample_zxid, peer.report.sample_digest);
        compare(peer, peer.report.sender.zxid, peer.report.digest);
        if (!serves_with_us(peer)) peer.agrees.reset();
    }
    const bool odd = is_majority(
        [](const Peer& peer) { return peer.agrees == false && peer.report.confirmed && !peer.report.damaged; });
    const bool spare =
        own_.damaged && is_majority([](const Peer& peer) { return peer.agrees != false && !peer.report.damaged; });
    rounds_to_repair_ = odd || spare ? std::max(rounds_to_repair_ - 1, 0) : kPatienceRounds;
}

bool MemberReview::serves_with_us(const Peer& peer) const {
    const auto& theirs = peer.report.sender;
    return peer.age_rounds <= kFreshRounds && theirs.epoch != 0 && theirs.epoch == own_.standing.epoch &&
           theirs.ensemble == own_.standing.ensemble;
}

void MemberReview::compare(Peer& peer, Zxid zxid, std::int64_t digest) const {
    const auto own = std::ranges::lower_bound(own_.digests, zxid, {}, &core::DigestSample::zxid);
    if (own == own_.digests.end() || own->zxid != zxid || (peer.agrees && zxid < peer.compared_at)) return;
    peer.compared_at = zxid;
    peer.agrees = own->digest == static_cast<std::uint64_t>(digest);
}

bool MemberReview::is_majority(bool (*counts)(const Peer&), std::size_t own_votes) const {
    auto votes = own_votes;
    for (const auto& [server, peer] : peers_)
        if (own_.voters.contains(server) && serves_with_us(peer) && counts(peer)) ++votes;
    return 2 * votes > own_.voters.size();
}

MemberReport MemberReview::report_for(ServerId receiver) const {
    MemberReport report{.sender = own_.standing, .damaged = own_.damaged};
    if (const auto peer = peers_.find(receiver); peer != peers_.end()) report.receiver = peer->second.remembered;
    if (own_.digests.empty()) return report;
    const auto& sample = own_.digests[own_.digests.size() - std::min<std::size_t>(own_.digests.size(), 2)];
    report.digest = static_cast<std::int64_t>(own_.digests.back().digest);
    report.sample_zxid = sample.zxid;
    report.sample_digest = static_cast<std::int64_t>(sample.digest);
    report.confirmed = is_majority([](const Peer& peer) { return peer.agrees == true; }, own_.voters.count(self_));
    return report;
}

std::map<ServerId, Zxid> MemberReview::compared(bool agrees) const {
    std::map<ServerId, Zxid> found;
    for (const auto& [server, peer] : peers_)
        if (peer.agrees == agrees) found[server] = peer.compared_at;
    return found;
}

}  // namespace zabd::backup
