#include "zabctl/ensemble_configuration.hpp"

#include "client/four_letter_word.hpp"

#include <charconv>
#include <cstdint>
#include <set>
#include <utility>

namespace zabd::zabctl {
namespace {

template <class Number>
std::optional<Number> parse_number(std::string_view text) {
    Number number{};
    const auto* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, number);
    return error == std::errc() && stop == end ? std::optional(number) : std::nullopt;
}

/// The number in "server.3" if `name` is "server.".
template <class Number>
std::optional<Number> number_after(std::string_view key, std::string_view name) {
    return key.starts_with(name) ? parse_number<Number>(key.substr(name.size())) : std::nullopt;
}

std::string without_brackets(std::string_view name) {
    return std::string(name.starts_with('[') ? name.substr(1, name.size() - 2) : name);
}

client::Host host_of(std::string_view name, std::string_view port) {
    return {without_brackets(name), parse_number<std::uint16_t>(port).value_or(client::kDefaultPort)};
}

/// `line` is such as "host:2888:3888:participant;10.0.0.1:2181": the quorum address, ';' and the client address.
EnsembleMember parse_member(std::string_view line) {
    const auto semicolon = line.find(';');
    const auto peer = line.substr(0, semicolon);
    const auto own = peer.substr(0, peer.starts_with('[') ? peer.find(']') + 1 : peer.find(':'));
    EnsembleMember member{.host = without_brackets(own), .client = std::nullopt};
    member.observer = peer.ends_with(":observer");
    member.addresses = member.observer || peer.ends_with(":participant") ? peer.substr(0, peer.rfind(':')) : peer;
    if (semicolon == std::string_view::npos) return member;
    const auto address = line.substr(semicolon + 1);
    const auto colon = address.rfind(':');
    const auto name = colon == std::string_view::npos ? "0.0.0.0" : address.substr(0, colon);
    const bool wildcard = name == "0.0.0.0" || name == "[::]" || name == "[0:0:0:0:0:0:0:0]";
    member.client = host_of(wildcard ? own : name, address.substr(colon + 1));
    return member;
}

struct Votes {
    std::set<ServerId> voters, observers;
    std::map<ServerId, std::int64_t> group_of, weights;
};

void parse_group(std::string_view servers, std::int64_t group, Votes& votes) {
    while (!servers.empty()) {
        const auto one = servers.substr(0, servers.find(':'));
        if (const auto id = parse_number<std::uint32_t>(one)) votes.group_of[ServerId{*id}] = group;
        servers.remove_prefix(std::min(one.size() + 1, servers.size()));
    }
}

std::optional<zab::Membership> membership_of(const Votes& votes) {
    if (votes.voters.empty()) return std::nullopt;
    if (votes.group_of.empty()) return zab::Membership(votes.voters, votes.observers);
    std::int64_t weight = 0;
    for (const auto& [server, group] : votes.group_of) {
        if (!votes.voters.contains(server)) return std::nullopt;
        const auto own = votes.weights.find(server);
        weight += own == votes.weights.end() ? 1 : own->second;
    }
    if (weight <= 0 || votes.group_of.size() != votes.voters.size()) return std::nullopt;
    return zab::Membership(votes.group_of, votes.weights, votes.observers);
}

}  // namespace

EnsembleConfiguration parse_configuration(std::string_view text) {
    EnsembleConfiguration configuration;
    Votes votes;
    for (const auto& [key, value] : client::fields_of(text, "=")) {
        if (const auto server = number_after<std::uint32_t>(key, "server.")) {
            const auto& member = configuration.members[ServerId{*server}] = parse_member(value);
            (member.observer ? votes.observers : votes.voters).insert(ServerId{*server});
        } else if (const auto group = number_after<std::int64_t>(key, "group.")) {
            parse_group(value, *group, votes);
        } else if (const auto weighed = number_after<std::uint32_t>(key, "weight.")) {
            votes.weights[ServerId{*weighed}] = parse_number<std::int64_t>(value).value_or(1);
        }
    }
    configuration.membership = membership_of(votes);
    return configuration;
}

std::vector<client::Host> client_addresses(const EnsembleConfiguration& configuration) {
    std::vector<client::Host> addresses;
    for (const auto& [id, member] : configuration.members)
        if (member.client) addresses.push_back(*member.client);
    return addresses;
}

}  // namespace zabd::zabctl
