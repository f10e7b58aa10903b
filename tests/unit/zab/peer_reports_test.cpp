#include "zab/peer_reports.hpp"

#include "tests/catch.hpp"
#include "tests/unit/zab/bench.hpp"
#include "wire/election_packets.hpp"

namespace zabd::zab {
namespace {

/// Each letter is a voter's tree; a capital has corrupt files, and '-' does not serve. Returns an x for each member that
/// repairs itself. `lag`: by how much each is ahead of the one before.
std::string repairs(const std::string& members, Counter lag) {
    std::set<ServerId> voters;
    std::vector<PeerReports> reviews;
    for (std::uint32_t at = 0; at < members.size(); ++at) {
        voters.insert(ServerId{at});
        reviews.emplace_back(ServerId{at});
    }
    std::string outcome(members.size(), '.');
    for (int round = 0; round < 20; ++round) {
        for (std::uint32_t at = 0; at < members.size(); ++at) {
            const auto tree = static_cast<std::uint64_t>(std::tolower(members[at]));
            const auto zxid = Zxid::of(1, 130 + at * lag);
            const PeerReports::Own own{{7, 1, zxid},
                                       {{Zxid::of(1, 128), tree}, {zxid, tree + zxid.value}},
                                       std::isupper(members[at]) != 0,
                                       voters};
            reviews[at].next_round(members[at] == '-' ? PeerReports::Own{} : own);
            if (reviews[at].needs_repair()) outcome[at] = 'x';
            for (std::uint32_t to = 0; to < members.size(); ++to)
                if (to != at) reviews[to].on_report(ServerId{at}, reviews[at].report_for(ServerId{to}));
        }
    }
    return outcome;
}

}  // namespace

TEST_CASE("members relay who has Keeper's operations", "[zab]") {
    const ServerId one{1}, two{2}, three{3};
    PeerReports reports(one);
    const auto hear = [&](ServerId from, std::vector<ServerId> announced) {
        wire::MemberReport report;
        report.with_keeper_operations = std::move(announced);
        const auto trailer = wire::report_trailer(report);
        std::string_view frame = trailer;
        reports.on_report(from, wire::cut_report(frame).value());
        return reports.report_for(from).with_keeper_operations;
    };
    CHECK(hear(two, {two}) == std::vector{one, two});
    CHECK(hear(two, {two, three}) == std::vector{one, two, three});  // three is down
}

TEST_CASE("what is stored of a member's operations gives way only to that member and to the leader", "[zab]") {
    const ServerId one{1}, two{2}, three{3};
    const bool stored = GENERATE(false, true);
    PeerReports reports(one, {{three, stored ? Support::kKeeper : Support::kNothing}});
    const wire::MemberReport contrary{.with_keeper_operations = stored ? std::vector{two} : std::vector{two, three}};
    reports.on_report(two, contrary);
    CHECK(reports.supports(three, Support::kKeeper) == stored);
    reports.on_leaders_report(contrary);
    CHECK(reports.member_support() == MemberSupport{{one, Support::kTenants},
                                                    {two, Support::kKeeper},
                                                    {three, stored ? Support::kNothing : Support::kKeeper}});
    reports.on_report(three, {.with_keeper_operations = {three}});
    reports.on_leaders_report(contrary);
    CHECK(reports.supports(three, Support::kKeeper));
}

TEST_CASE("a report of 0.6.0 is valid, and takes back that its sender enforces tenants", "[zab]") {
    const ServerId one{1}, two{2};
    PeerReports reports(one);
    const auto report = PeerReports(two).report_for(one);
    const auto fields = wire::encoded(report);
    const auto former = fields + wire::encoded(static_cast<std::int32_t>(fields.size())) + "zabd-rep";
    for (const auto& trailer : {wire::report_trailer(report), former}) {
        CHECK(trailer.starts_with(fields));
        std::string_view frame = trailer;
        const auto received = wire::cut_report(frame).value();
        CHECK_FALSE(received.too_old);
        reports.on_report(two, received);
        CHECK(reports.supports(two, Support::kKeeper));
        CHECK(reports.supports(two, Support::kTenants) == (trailer != former));
    }
}

TEST_CASE("only the operations of the other members are saved, and only once", "[zab]") {
    const MemberSupport known{
        {ServerId{1}, Support::kKeeper}, {ServerId{2}, Support::kNothing}, {ServerId{4}, Support::kKeeper}};
    Bench bench;
    bench.hard_state.save_member_support(known, bench.out);
    bench.hard_state.save_member_support(known, bench.out);
    CHECK(bench.replica.hard_state().member_support == MemberSupport{{ServerId{2}, Support::kNothing}});
    CHECK(bench.count<SaveHardState>() == 1);
}

TEST_CASE("a member repairs itself only if a majority without it is well", "[zab]") {
    const auto [members, expected] = GENERATE(table<std::string, std::string>({
        {"aaa", "..."},
        {"aba", ".x."},
        {"abc", "..."},
        {"ab-", "..."},
        {"ab", ".."},
        {"aabb", "...."},
        {"aabba", "..xx."},
        {"Aaa", "x.."},
        {"AAa", "..."},
        {"Aa-", "..."},
        {"Aab", "..."},
        {"AAaaa", "xx..."},
    }));
    const auto lag = GENERATE(0u, 3u);
    CAPTURE(members, lag);
    CHECK(repairs(members, lag) == expected);
}

TEST_CASE("a member hears how far it was before it started again", "[zab]") {
    PeerReports other(ServerId{1});
    other.on_report(ServerId{2}, {.sender = {7, 3, Zxid::of(3, 5)}});
    other.on_report(ServerId{2}, {});  // it has started again
    const auto report = other.report_for(ServerId{2});
    CHECK(report.receiver.ensemble == 7);
    CHECK(report.receiver.epoch == 3);
    CHECK(report.receiver.zxid == Zxid::of(3, 5));
    CHECK(other.report_for(ServerId{3}).receiver.epoch == 0);
}

TEST_CASE("a report leaves its notification as it is, also for servers that know none", "[zab]") {
    const wire::Notification vote{.leader = 1, .zabd = wire::NotificationExtension{.ensemble = 7}};
    const auto plain = wire::encoded_notification(vote);
    const auto bytes = plain + wire::report_trailer({.digest = 9});
    CHECK(wire::decode_notification(bytes) == vote);
    for (std::size_t cut = 0; cut <= bytes.size(); ++cut) {
        auto frame = std::string_view(bytes).substr(cut);
        const auto report = wire::cut_report(frame);
        REQUIRE(report.has_value() == (cut <= plain.size()));
        if (report) CHECK((report->digest == 9 && frame == plain.substr(cut)));
    }
}

}  // namespace zabd::zab
