#include "client/host_rotation.hpp"

#include "base/assert.hpp"
#include "wire/server_lines.hpp"

#include <algorithm>
#include <utility>

namespace zabd::client {
namespace {

constexpr int kBackoffsPerOutage = 4;
constexpr int kBackoffsPerSession = 4;

Millis doubled(Millis time, std::size_t times) { return time * (std::int64_t{1} << std::min<std::size_t>(times, 20)); }

Host without_address(const Host& host) { return {host.name, host.port}; }

/// A name without an address matches each of its servers.
bool may_be_same_server(const Host& one, const Host& other) {
    if (one.port != other.port) return false;
    if (!one.address.empty() && !other.address.empty()) return one.address == other.address;
    return one.name == other.name || text_of(one) == text_of(other);
}

}  // namespace

HostRotation::HostRotation(const std::vector<Host>& given, const Options& options, std::uint64_t seed)
    : options_(options), configured_(given), members_(given), names_(given), random_(seed) {
    replace_hosts(given);
}

void HostRotation::replace_hosts(std::vector<Host> hosts) {
    hosts_ = std::move(hosts);
    if (options_.shuffle_hosts) std::ranges::shuffle(hosts_, random_);
    next_ = 0;
}

void HostRotation::set_servers(const std::vector<Host>& servers) {
    ZABD_ASSERT(round_begins());
    auto hosts = servers;
    for (const auto& former : hosts_)
        if (std::ranges::count(servers, without_address(former), without_address) == 0) hosts.push_back(former);
    if (!std::ranges::is_permutation(hosts, hosts_)) {
        const auto place = [&](const Host& host) { return std::ranges::find(names_, without_address(host)); };
        std::ranges::stable_sort(hosts, {}, place);
        replace_hosts(std::move(hosts));
    }
    std::ranges::rotate(hosts_, hosts_.begin() + static_cast<std::ptrdiff_t>(std::exchange(next_, 0)));
    std::ranges::stable_partition(hosts_, [this](const Host& host) { return !was_just_lost(host); });
}

bool HostRotation::was_just_lost(const Host& host) const {
    return round_ == 0 && last_served_ && may_be_same_server(host, *last_served_);
}

Host HostRotation::next(Instant now) {
    ZABD_ASSERT(next_ < hosts_.size());
    end_failed_round();
    if (tried_++ == 0 && round_ == 0) disconnected_since_ = now;
    if (const auto preferred = std::exchange(preferred_, std::nullopt)) {
        const auto is_it = [&](const Host& host) { return may_be_same_server(host, *preferred); };
        const auto found = std::ranges::find_if(hosts_, is_it);
        if (found != hosts_.end()) next_ = static_cast<std::size_t>(found - hosts_.begin());
    }
    current_ = hosts_[next_];
    next_ = (next_ + 1) % hosts_.size();
    return current_;
}

void HostRotation::end_failed_round() {
    if (!round_has_failed()) return;
    ++round_;
    tried_ = 0;
}

void HostRotation::served() {
    if (std::exchange(tried_, 0) == 0) return;
    round_ = 0;
    last_served_ = current_;
    races_ = true;
}

std::vector<Host> HostRotation::candidates() const {
    if (!options_.prefer_near || options_.open_socket || preferred_ || !races_) return {};
    std::vector<Host> untried;
    untried.reserve(hosts_.size());
    for (std::size_t i = 0; i + tried_ < hosts_.size(); ++i) untried.push_back(hosts_[(next_ + i) % hosts_.size()]);
    std::erase_if(untried, [this](const Host& host) { return was_just_lost(host); });
    if (untried.size() < 2) untried.clear();
    return untried;
}

void HostRotation::race_won(const Host& host) {
    std::ranges::rotate(hosts_, hosts_.begin() + static_cast<std::ptrdiff_t>(std::exchange(next_, 0)));
    const auto winner = std::ranges::find(hosts_, host);
    ZABD_ASSERT(winner != hosts_.end());
    std::rotate(hosts_.begin(), winner, std::next(winner));
}

/// Short at first, to get past a server that hangs. It doubles with each round, because all servers may be slow. The
/// limit is that of ZooKeeper's clients: each server gets its turn before the session expires.
Millis HostRotation::handshake_timeout(Millis session_timeout) const {
    const Millis share = session_timeout / std::ssize(hosts_);
    if (options_.connect_timeout >= share) return options_.connect_timeout;
    return std::min(doubled(options_.connect_timeout, round()), share);
}

/// A random pause before the next round of servers. It is at most a quarter of the session's timeout: restarted servers
/// start that timeout anew, so the client is back before the session expires, however long they were down. It is also
/// at most a quarter of the time without a server, so that a short outage does not become much longer.
Millis HostRotation::backoff(Instant now, Millis session_timeout) {
    ZABD_ASSERT(round_has_failed());
    const auto away = std::max(now - disconnected_since_, options_.backoff_min * kBackoffsPerOutage);
    return random_up_to(std::min({options_.backoff_max, doubled(options_.backoff_min, round()),
                                  away / kBackoffsPerOutage, session_timeout / kBackoffsPerSession}));
}

void HostRotation::restore_given() {
    end_failed_round();
    races_ = true;
    for (const auto& host : configured_) {
        if (std::ranges::count(names_, host) != 0) continue;
        names_.push_back(host);
        hosts_.push_back(host);
    }
}

std::vector<Host> HostRotation::members_in(std::string_view config_text) const {
    ZABD_ASSERT(!configured_.empty());
    return hosts_in(config_text, configured_, options_.tls.has_value());
}

void HostRotation::connected_to_member(const Host& member) {
    current_.name = member.name;
    last_served_ = current_;
}

bool HostRotation::set_members(std::string_view config_text) {
    auto members = members_in(config_text);
    if (members.empty()) return false;
    const auto current = without_address(current_);
    if (!options_.prefer_near) {
        // A client that is about to move counts as one of its next server.
        if (auto target = rebalanced(preferred_.value_or(current), members_, members, random_))
            preferred_ = std::move(target);
    }
    names_ = members_ = std::move(members);
    replace_hosts(names_);
    // A move for an even load could take the client far away.
    return options_.prefer_near ? std::ranges::count(names_, current) == 0 : preferred_.has_value();
}

Millis HostRotation::random_up_to(Millis limit) {
    return Millis(std::uniform_int_distribution<std::int64_t>(0, limit.count())(random_));
}

std::vector<Host> hosts_in(std::string_view config_text, const std::vector<Host>& given, bool tls) {
    const auto lines = wire::parse_server_lines(config_text);
    if (!lines || lines->version == Zxid{}) return {};
    const auto own_port = given.front().port;
    // A TLS client that was given a member's plain port shows that these ports take TLS, too.
    const bool plain_ports_fit = !tls || std::ranges::any_of(lines->servers, [&](const auto& line) {
        const auto& client = line.second.client;
        return client && std::ranges::count(given, client->port, &Host::port) != 0;
    });
    std::vector<Host> hosts;
    for (const auto& [id, server] : lines->servers) {
        const auto plain = server.for_clients(), secure = server.for_secure_clients();
        if (tls && secure) {
            hosts.push_back({secure->host, secure->port});
        } else if (plain) {
            hosts.push_back({plain->host, plain_ports_fit ? plain->port : own_port});
        } else if (!secure) {
            hosts.push_back({server.host, own_port});
        }
    }
    return hosts;
}

std::optional<Host> rebalanced(const Host& current, const std::vector<Host>& before, const std::vector<Host>& after,
                               std::mt19937_64& random) {
    // Each server gets the clients that it lacks of its share. Shares are in units of 1 / (before * after).
    const auto share_before = static_cast<double>(after.size());
    const auto share_after = static_cast<double>(before.size());
    const auto was_there = [&](const Host& host) { return std::ranges::count(before, host) != 0; };
    if (std::ranges::count(after, current) != 0) {
        const auto stays = was_there(current) ? std::min(1.0, share_after / share_before) : 1.0;
        if (std::bernoulli_distribution(stays)(random)) return std::nullopt;
    }
    std::vector<double> lacks;
    lacks.reserve(after.size());
    for (const auto& host : after) lacks.push_back(std::max(0.0, share_after - (was_there(host) ? share_before : 0)));
    if (std::ranges::max(lacks) == 0) std::ranges::fill(lacks, 1);
    return after[std::discrete_distribution<std::size_t>(lacks.begin(), lacks.end())(random)];
}

}  // namespace zabd::client
