#include "admin/trusted_proxies.hpp"

#include "base/text.hpp"
#include "server/config/key_values.hpp"
#include "znode/acl_rules.hpp"

#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <utility>

namespace zabd::admin {
namespace {

/// Some proxies add the port: "10.0.0.7:4711", "[fd00::7]:4711".
std::optional<std::string> forwarded_address(std::string_view entry) {
    namespace ip = boost::asio::ip;
    if (entry.contains("]:") || std::ranges::count(entry, ':') == 1) entry = entry.substr(0, entry.rfind(':'));
    boost::system::error_code error;
    const auto address = ip::make_address(std::string(trimmed(entry.substr(0, entry.find('%')), "[]")), error);
    if (error) return std::nullopt;
    const bool mapped = address.is_v6() && address.to_v6().is_v4_mapped();
    return mapped ? ip::make_address_v4(ip::v4_mapped, address.to_v6()).to_string() : address.to_string();
}

}  // namespace

TrustedProxies::TrustedProxies(const std::vector<std::string>& networks) {
    for (const auto& network : networks) networks_.push_back({wire::kRead, {"ip", network}});
}

bool TrustedProxies::contains(const std::string& address) const {
    const wire::Id identity{"ip", address};
    return !networks_.empty() && znode::allowed(networks_, wire::kRead, {&identity, 1});
}

std::optional<std::string> TrustedProxies::caller_address(std::string peer, std::string_view forwarded_for) const {
    for (auto entries = server::comma_list(forwarded_for); !entries.empty() && contains(peer); entries.pop_back()) {
        auto earlier = forwarded_address(entries.back());
        if (!earlier) return std::nullopt;
        peer = std::move(*earlier);
    }
    return peer;
}

}  // namespace zabd::admin
