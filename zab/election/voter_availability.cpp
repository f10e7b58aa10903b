#include "zab/election/voter_availability.hpp"

#include "base/assert.hpp"
#include "wire/server_lines.hpp"

#include <algorithm>
#include <utility>

namespace zabd::zab {
namespace {

/// A notification need not have server lines.
bool same_members(std::string_view one, std::string_view other) {
    if (one.empty() || other.empty()) return true;
    const auto ours = wire::readable_server_lines(one);
    const auto theirs = wire::readable_server_lines(other);
    return ours.voters() == theirs.voters() && ours.observers() == theirs.observers();
}

/// The sender votes for another server, and has no records itself. So the zxid of its vote is not its own.
bool is_supporter_without_records(const wire::Notification& received, ServerId sender) {
    return received.zabd && !received.zabd->established && received.zabd->branch.last == Zxid{} &&
           server_id(received.leader) != sender;
}

std::string names_of(const std::vector<ServerId>& servers) {
    std::string names;
    for (const auto server : servers) names += (names.empty() ? "" : " ") + server_name(server);
    return names;
}

}  // namespace

void VoterAvailability::note_activity(ServerId server) {
    unreachable_.erase(server);
    abstaining_.erase(server);
    yielding_.erase(server);
    misconfigured_.erase(server);
    apart_.erase(server);
}

void VoterAvailability::note_abstains(ServerId voter) {
    ZABD_ASSERT(membership_.votes(voter));
    abstaining_.insert(voter);
}

void VoterAvailability::note_yields(ServerId voter) {
    ZABD_ASSERT(membership_.votes(voter));
    yielding_.insert(voter);
}

void VoterAvailability::note_data_notice(ServerId voter) {
    ZABD_ASSERT(membership_.votes(voter));
    apart_.insert(voter);
}

void VoterAvailability::note_misconfigured(ServerId voter) {
    ZABD_ASSERT(membership_.votes(voter));
    misconfigured_.insert(voter);
}

std::vector<ServerId> VoterAvailability::other_voters() const {
    return voters_that([](ServerId) { return true; });
}

std::vector<ServerId> VoterAvailability::voters_that(const std::function<bool(ServerId)>& predicate) const {
    std::vector<ServerId> found;
    for (const auto voter : membership_.voters())
        if (voter != self_ && predicate(voter)) found.push_back(voter);
    return found;
}

bool VoterAvailability::unheard(Instant now, ServerId voter) const {
    return !heard_.messages().contains(voter) || heard_.absent(now, voter) || unreachable_.contains(voter);
}

std::set<ServerId> VoterAvailability::heard_with_history(Instant now) const {
    const auto voters = voters_that([&](ServerId voter) {
        if (unheard(now, voter) || !heard_.with_data().contains(voter)) return false;
        const auto& said = heard_.messages().at(voter).notification;
        return said.zxid != -1 && !is_supporter_without_records(said, voter);
    });
    return {voters.begin(), voters.end()};
}

bool VoterAvailability::misconfigured(ServerId voter) const {
    return misconfigured_.contains(voter) && !unreachable_.contains(voter);
}

std::vector<ServerId> VoterAvailability::with_other_lines(std::string_view config_text) const {
    return voters_that([&](ServerId voter) {
        const auto last = heard_.messages().find(voter);
        return misconfigured(voter) ||
               (last != heard_.messages().end() && !same_members(last->second.notification.config, config_text));
    });
}

std::string VoterAvailability::why_not_followed(std::string_view config_text) const {
    const auto others = with_other_lines(config_text);
    if (others.empty()) return {};
    return " With other server lines than ours: " + names_of(others) +
           ". Restart each member with the same server lines.";
}

std::string VoterAvailability::why_no_leader(Instant now, std::string_view config_text) const {
    const auto is_apart = [&](ServerId voter) { return apart_.contains(voter) && !unreachable_.contains(voter); };
    const auto apart = voters_that(is_apart);
    const auto absent =
        voters_that([&](ServerId voter) { return unheard(now, voter) && !misconfigured(voter) && !is_apart(voter); });
    const auto said = [&](ServerId voter) -> auto& { return heard_.messages().at(voter).notification; };
    const auto copies = voters_that([&](ServerId voter) { return !unheard(now, voter) && has_copy(said(voter)); });
    const auto empty = voters_that(
        [&](ServerId voter) { return !unheard(now, voter) && said(voter).zxid == -1 && !has_copy(said(voter)); });
    const auto others = with_other_lines(config_text);
    std::string text;
    if (!absent.empty()) text += " not heard: " + names_of(absent) + ".";
    if (!abstaining_.empty())
        text += " kept from voting by their disks: " + names_of({abstaining_.begin(), abstaining_.end()}) + ".";
    if (!yielding_.empty())
        text += " elected, but could not lead: " + names_of({yielding_.begin(), yielding_.end()}) + ".";
    if (!empty.empty()) text += " without a history: " + names_of(empty) + ".";
    if (!copies.empty()) text += " with a file copy, which may be old: " + names_of(copies) + ".";
    if (!others.empty()) text += " with other server lines than ours: " + names_of(others) + ".";
    if (!apart.empty())
        text += " with data, but not voting with us: " + names_of(apart) +
                ". Their status says if they stand aside. Otherwise compare the server lines.";
    if (text.empty()) text += " all voters are heard, but no quorum agrees.";
    if (!absent.empty()) text += " Start the voters that are not heard, or open their election ports.";
    if (!others.empty()) text += " Restart each member with the same server lines.";
    return "no leader yet:" + text;
}

std::string VoterAvailability::why_not_new(std::string_view config_text) const {
    std::vector<ServerId> servers;
    for (const auto& [server, lines] : heard_.with_data())
        if (!membership_.votes(server) || lines.empty() || !same_members(lines, config_text)) servers.push_back(server);
    if (!servers.empty())
        return " It founds no new ensemble, because there are data at " + names_of(servers) +
               ". It joins once they serve with the same server lines as this one.";
    const auto& hinting = heard_.with_earlier_data();
    if (hinting.empty() || heard_.history_exists()) return {};
    return " It founds no new ensemble, because there is evidence of earlier data at " +
           names_of({hinting.begin(), hinting.end()}) + ". Their status has the remedy.";
}

}  // namespace zabd::zab
