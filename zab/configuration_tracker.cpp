#include "zab/configuration_tracker.hpp"

#include "base/assert.hpp"
#include "zab/configuration.hpp"
#include "zab/options.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

namespace zabd::zab {
namespace {

/// Parses a text that was validated when it was received.
Configuration trusted(std::string_view text) {
    auto members = Configuration::parse(text);
    if (!members) fatal("cannot read the members of the ensemble: " + members.error().where);
    return std::move(*members);
}

bool has_wildcard(const wire::EnsembleLines& lines, ServerId server) {
    return lines.servers.contains(server) && wire::is_wildcard(lines.servers.at(server).host);
}

}  // namespace

ConfigurationTracker::ConfigurationTracker(const Options& options, std::string_view stored)
    : self_(options.self),
      fixed_(!options.reconfigurable()),
      committed_(fixed_ ? Configuration{{}, options.membership, options.config_text} : trusted(options.config_text)),
      joint_(committed_.membership) {
    if (stored.empty()) return;
    const auto end = stored.find(kBeforeAnnounced);
    if (auto committed = fixed_ ? std::nullopt : committed_in(stored);
        committed && committed->version() >= committed_.version())
        committed_ = std::move(*committed);
    follow_lists(stored.substr(0, end));
    if (fixed_) return;
    propose(std::nullopt, false);
    if (end != stored.npos) announce(trusted(stored.substr(end)));
}

std::optional<Configuration> ConfigurationTracker::committed_in(std::string_view stored) {
    const auto text = stored.substr(0, stored.find(kBeforeAnnounced));
    return wire::version_in(text) == Zxid{} ? std::nullopt : std::optional(trusted(text));
}

bool ConfigurationTracker::supersedes(std::string_view config_text) const {
    if (wire::version_in(config_text) >= committed_.version()) return false;
    const auto theirs = Configuration::parse(config_text);
    return !theirs || !theirs->membership.has_quorums_of(committed_.membership);
}

bool ConfigurationTracker::is_stale_sole_voter(std::string_view config_text) const {
    const auto version = wire::version_in(config_text);
    if (committed_.version() == Zxid{} || version <= committed_.version() || version.counter() != 0) return false;
    const auto theirs = Configuration::parse(config_text);
    return theirs && theirs->membership.voters().size() == 1 &&
           !theirs->membership.has_quorums_of(committed_.membership);
}

std::string ConfigurationTracker::stored_change(const Configuration& members) {
    return std::string(kBeforeAnnounced) + members.text;
}

std::string ConfigurationTracker::stored() const {
    auto text = committed_.text;
    // A dynamic file has a version even without reconfiguration. It must not make these lines overrule later files.
    if (fixed_ && !text.empty()) text = text.substr(0, text.rfind("version=")) + "version=0";
    if (const auto* leaders = lists_.overruling(committed_.membership)) text = config_text_of(leaders->lines);
    return lists_.former_text() + text + (proposed_ && !logged_ ? stored_change(*proposed_) : "");
}

Membership ConfigurationTracker::establishing() const {
    auto all = overruled_ ? committed_.membership : joint_;
    if (all.voters().size() == 1) return all;
    for (const auto& list : lists_.all())
        if (!list.membership.has_quorums_of(committed_.membership)) all = Membership::joint(all, list.membership);
    return all;
}

Configuration ConfigurationTracker::in_force() const {
    const auto* list = lists_.overruling(committed_.membership);
    return list != nullptr ? Configuration{list->lines, list->membership, config_text_of(list->lines)} : committed_;
}

std::map<ServerId, wire::EnsembleServer> ConfigurationTracker::further_servers() const {
    std::map<ServerId, wire::EnsembleServer> servers;
    if (proposed_) servers = proposed_->lines.servers;
    for (const auto& list : lists_.all() | std::views::reverse)
        for (const auto voter : list.membership.voters())
            if (!has_wildcard(list.lines, voter)) servers.emplace(voter, list.lines.servers.at(voter));
    return servers;
}

void ConfigurationTracker::note_file(ServerId server, std::string_view config_text) {
    if (!fixed_ || config_text.empty()) return;
    seconders_.insert(server);
    if (config_text == committed_.text) return;
    const auto theirs = quorums_of(wire::readable_server_lines(config_text));
    if (!theirs || !theirs->has_quorums_of(committed_.membership)) seconders_.erase(server);
}

void ConfigurationTracker::note_own_file(ServerId server, std::string_view config_text) {
    in_files_.erase(server);
    if (!fixed_ || config_text == committed_.text || !may_vote(server)) return;
    for (const auto& [named, line] : wire::readable_server_lines(config_text).servers) in_files_[server].insert(named);
}

bool ConfigurationTracker::may_vote(ServerId server) const {
    return joint_.votes(server) || committed_.membership.votes(server) ||
           std::ranges::any_of(lists_.all(), [&](const auto& list) { return list.membership.votes(server); });
}

bool ConfigurationTracker::names(ServerId server) const {
    if (may_vote(server) || joint_.observers().contains(server) || committed_.membership.observers().contains(server))
        return true;
    return std::ranges::any_of(in_files_,
                               [&](const auto& file) { return may_vote(file.first) && file.second.contains(server); });
}

/// If the list in force omits us, its quorum follows us only because their files do not.
bool ConfigurationTracker::file_is_seconded() const {
    const auto* in_force = lists_.overruling(committed_.membership);
    if (!fixed_ || in_force == nullptr || committed_.membership.voters().size() == 1) return true;
    return !in_force->membership.may_lead(self_) || in_force->membership.has_quorum(seconders_);
}

void ConfigurationTracker::propose_file() {
    ZABD_ASSERT(!overruled_);  // the last leadership has ended
    overruled_ = !file_is_seconded();
    if (overruled_) {
        joint_ = lists_.all().back().membership;
    } else if (from_file()) {
        lists_.propose(latest().text);
    }
}

void ConfigurationTracker::end_leadership() {
    if (std::exchange(overruled_, false)) joint_ = committed_.membership;
}

std::string ConfigurationTracker::announcement() const {
    return overruled_ ? config_text_of(lists_.all().back().lines) : latest().text;
}

void ConfigurationTracker::follow_lists(std::string_view text) {
    if (from_file()) lists_ = MemberLists(text);
}

Configuration ConfigurationTracker::first_version(Zxid version) const {
    ZABD_ASSERT(!fixed_);
    ZABD_ASSERT(latest().version() == Zxid{});
    ZABD_ASSERT(version != Zxid{});
    auto lines = latest().lines;
    lines.version = version;
    if (own_line_) lines.servers.at(self_).take_addresses_of(*own_line_);
    return Configuration::of(lines).value();
}

void ConfigurationTracker::note_own_line(std::string_view config_text) {
    if (own_line_ || committed_.version() != Zxid{} || !has_wildcard(committed_.lines, self_)) return;
    const auto theirs = wire::parse_server_lines(config_text);
    if (theirs && theirs->servers.contains(self_) && !has_wildcard(*theirs, self_))
        own_line_ = theirs->servers.at(self_);
}

Result<void> ConfigurationTracker::log(Zxid zxid, std::string_view txn) {
    const auto text = fixed_ || zxid <= committed_.version() ? std::nullopt : members_in_txn(txn);
    if (!text) return {};
    auto members = ZABD_TRY(Configuration::parse(*text));
    if (members.version() != zxid) return failure(ErrorKind::kBadConfig, "their version is not the transaction's zxid");
    commit(zxid);
    propose(std::move(members), true);
    return {};
}

void ConfigurationTracker::truncate(Zxid up_to) {
    if (proposed_ && logged_ && proposed_->version() > up_to) propose(std::nullopt, false);
}

void ConfigurationTracker::commit(Zxid up_to) {
    if (proposed_ && logged_ && proposed_->version() <= up_to) learn(*proposed_);
}

void ConfigurationTracker::announce(Configuration members) {
    if (fixed_ || (proposed_ && logged_ && proposed_->version() >= members.version())) return;
    commit(members.version());
    if (members.version() > committed_.version()) {
        propose(std::move(members), false);
    } else if (proposed_) {
        propose(std::nullopt, false);  // of a leader that failed
    }
}

void ConfigurationTracker::commit_announced() {
    if (lists_.commit()) ++revision_;
    if (proposed_ && !logged_) learn(*proposed_);
}

void ConfigurationTracker::learn(Configuration members) {
    if (fixed_ || members.version() < committed_.version()) return;
    // A server without data has its members from its dynamic file, where its own line may be a wildcard.
    const bool names_us = members.version() != Zxid{} && has_wildcard(committed_.lines, self_) &&
                          !has_wildcard(members.lines, self_) &&
                          members.membership.has_quorums_of(committed_.membership);
    if (members.version() == committed_.version() && !names_us) return;
    committed_ = std::move(members);
    lists_ = MemberLists();
    propose(latest().version() > committed_.version() ? proposed_ : std::nullopt, logged_);
}

void ConfigurationTracker::propose(std::optional<Configuration> members, bool logged) {
    ZABD_ASSERT(!fixed_);
    ZABD_ASSERT(!members || members->version() > committed_.version());
    proposed_ = std::move(members);
    logged_ = logged;
    joint_ = proposed_ ? Membership::joint(committed_.membership, proposed_->membership) : committed_.membership;
    ++revision_;
}

wire::EnsembleLines recorded_members(std::string_view stored) {
    return wire::readable_server_lines(stored.substr(0, stored.find(kBeforeAnnounced)));
}

std::vector<wire::EnsembleLines> recorded_lists(std::string_view stored) {
    std::vector found{recorded_members(stored)};
    const MemberLists lists(stored.substr(0, stored.find(kBeforeAnnounced)));
    for (std::size_t former = 0; former + 1 < lists.all().size(); ++former) found.push_back(lists.all()[former].lines);
    return found;
}

MembersConflict members_conflict(const wire::EnsembleLines& recorded, const ConfiguredMembers& configured) {
    using enum MembersConflict;
    const auto former = quorums_of(recorded);
    if (!former) return kNone;
    const auto& [self, membership, dynamic] = configured;
    if (recorded.version != Zxid{}) {
        if (!dynamic) return membership.has_quorums_of(*former) ? kNone : kReconfigIgnored;
        return dynamic->version == recorded.version && *dynamic != recorded ? kVersionReused : kNone;  // the newer win
    }
    // An observer commits nothing, and a former standalone server has no peers to omit.
    if (!membership.votes(self) || recorded.servers.size() == 1) return kNone;
    std::set<ServerId> left_out;
    for (const auto voter : former->voters())
        if (!membership.may_lead(voter)) left_out.insert(voter);
    return former->has_quorum(left_out) ? kQuorumLeftOut : kNone;
}

}  // namespace zabd::zab
