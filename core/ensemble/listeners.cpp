#include "core/ensemble/listeners.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace zabd::core {
namespace {

/// As far as that shows without a name server.
bool collide(const Listener& one, const Listener& other) {
    if (one.port == 0 || one.port != other.port || one.kind == other.kind) return false;
    const auto host = [](const Listener& of) {
        return is_same_host(of.address, "localhost") ? "127.0.0.1" : canonical_host(of.address);
    };
    return wire::is_wildcard(one.address) || wire::is_wildcard(other.address) || host(one) == host(other);
}

std::string address_to_bind(const wire::Endpoint& endpoint) {
    return wire::is_wildcard(endpoint.host) ? std::string() : endpoint.host;
}

void follow_endpoint(const std::optional<wire::Endpoint>& before, const std::optional<wire::Endpoint>& after,
                     Listener& listener) {
    if (!after || after == before) return;
    listener.wanted = true;
    listener.port = after->port;
    // A line with only a port does not widen a clientPortAddress.
    if (before ? before->host != after->host : !wire::is_wildcard(after->host))
        listener.address = address_to_bind(*after);
}

}  // namespace

std::string Listener::name() const {
    switch (kind) {
        case Kind::kElection: return "election port";
        case Kind::kQuorum: return "quorum port";
        case Kind::kSecureClient: return "secureClientPort";
        case Kind::kClient: return "clientPort";
        case Kind::kAdmin: return "admin.serverPort";
        case Kind::kTeams: return "zabd.admin.teamPort";
        case Kind::kSecureMetrics: return "metricsProvider.httpsPort";
        case Kind::kMetrics: return "metricsProvider.httpPort";
        case Kind::kObservers: return "observerMasterPort";
    }
    std::unreachable();
}

void Listeners::follow(const wire::EnsembleServer& next) {
    const auto is_contested = [&](const Listener& one) {
        return std::ranges::any_of(all(), [&](const Listener& other) { return other.required && collide(one, other); });
    };
    const bool plain_stays = !next.secure_client && !is_contested(client);
    const bool secure_stays = has_client_tls && !is_contested(secure_client);
    const auto before = std::exchange(line, next).value_or(wire::EnsembleServer{});
    follow_endpoint(before.client, next.client, client);
    follow_endpoint(before.secure_client, next.secure_client, secure_client);
    if (before.secure_client && !next.secure_client && !secure_stays && client.wanted) secure_client.wanted = false;
    if (!before.client || next.client || plain_stays || !secure_client.wanted) return;
    client.wanted = false;
    client.port = 0;
    if (client.address == address_to_bind(*before.client)) client.address.clear();
}

std::vector<Listener> Listeners::all() const {
    using enum Listener::Kind;
    std::vector<Listener> listeners;
    const auto add = [&](const Listener& one) {
        if (one.wanted && std::ranges::count(listeners, one) == 0) listeners.push_back(one);
    };
    add(client);
    add(secure_client);
    std::ranges::for_each(http, add);
    for (const auto& own : line ? line->addresses() : std::vector<wire::ServerAddress>()) {
        const auto address = members_on_all_addresses ? std::string() : own.host;
        const bool required = line->further.empty() && !stays_standalone;
        add({.kind = kElection, .address = address, .port = own.election_port, .required = required});
        if (!takes_learners) continue;
        add({.kind = kQuorum, .address = address, .port = own.quorum_port, .required = required});
        if (observer_port != 0) add({.kind = kObservers, .address = address, .port = observer_port, .required = false});
    }
    std::ranges::sort(listeners, {}, [](const Listener& one) {
        return std::tuple(!one.required, one.kind, std::string_view(one.address), one.port);
    });
    return listeners;
}

std::string Listeners::why_closed(const Listener& listener) const {
    const auto text = [](const Listener& one) {
        return one.name() + " " + printable(host_port_text(one.address, one.port));
    };
    const auto lacks_stores = [&](const Listener& one) { return one == secure_client && !has_client_tls; };
    if (lacks_stores(listener))
        return text(listener) + " needs usable stores in ssl.keyStore.location and ssl.trustStore.location";
    for (const auto& earlier : all()) {
        if (earlier == listener) break;
        if (collide(earlier, listener) && !lacks_stores(earlier))
            return text(listener) + " collides with " + text(earlier) + ". Change one of them";
    }
    return {};
}

std::string Listeners::objection_to(const wire::EnsembleServer& next) const {
    std::vector<std::string> known;
    std::ranges::transform(all(), std::back_inserter(known), [&](const Listener& one) { return why_closed(one); });
    auto after = *this;
    after.follow(next);
    for (const auto& listener : after.all())
        if (auto why = after.why_closed(listener); !why.empty() && std::ranges::count(known, why) == 0) return why;
    return {};
}

}  // namespace zabd::core
