#include "base/host_port.hpp"

#include "base/text.hpp"

#include <arpa/inet.h>

#include <algorithm>

namespace zabd {

std::optional<std::vector<std::string>> split_host_port(std::string_view text) {
    text = trimmed(text);
    std::vector<std::string> parts;
    if (text.starts_with('[')) {
        const auto end = text.find(']');
        if (end == text.npos) return std::nullopt;
        parts.emplace_back(trimmed(text.substr(1, end - 1)));
        text = trimmed(text.substr(end + 1));
        if (!text.empty() && text.front() != ':') return std::nullopt;
        text.remove_prefix(std::min<std::size_t>(text.size(), 1));
    }
    while (!text.empty()) parts.emplace_back(trimmed(take_until(":", text)));
    while (!parts.empty() && parts.back().empty()) parts.pop_back();
    return parts;
}

std::optional<std::string> parse_host(std::string_view text) {
    text = trimmed(text);
    // Two colons and no bracket: an IPv6 address as it is.
    if (!text.starts_with('[') && text.find(':') != text.rfind(':')) {
        return is_ip_address(text.substr(0, text.find('%'))) ? std::optional(std::string(text)) : std::nullopt;
    }
    const auto parts = split_host_port(text);
    if (!parts || parts->size() > 1 || text.ends_with(':')) return std::nullopt;
    return parts->empty() ? std::string() : parts->front();
}

std::string host_port_text(std::string_view host, std::uint16_t port) {
    return (host.empty() ? "*" : bracketed(host)) + ":" + std::to_string(port);
}

std::string bracketed(std::string_view host) {
    return host.find(':') == host.npos ? std::string(host) : "[" + std::string(host) + "]";
}

bool is_ip_address(std::string_view text) {
    const std::string whole{text};
    in6_addr any{};  // large enough for both
    return ::inet_pton(AF_INET, whole.c_str(), &any) == 1 || ::inet_pton(AF_INET6, whole.c_str(), &any) == 1;
}

bool is_host_name(std::string_view host) { return !host.empty() && !is_ip_address(host); }

std::string canonical_host(std::string_view host) {
    if (host.ends_with('.')) host.remove_suffix(1);
    return lowered(host);
}

bool is_same_host(std::string_view one, std::string_view other) { return canonical_host(one) == canonical_host(other); }

bool is_strict_host_name(std::string_view canonical) {
    const auto labels = "." + std::string(canonical) + ".";
    return is_host_name(canonical) &&
           labels.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == labels.npos &&
           !labels.contains("..") && !labels.contains(".-") && !labels.contains("-.");
}

bool is_loopback(std::string_view host) {
    if (is_same_host("localhost", host)) return true;
    const std::string text{host};
    in_addr four{};
    if (::inet_pton(AF_INET, text.c_str(), &four) == 1) return ntohl(four.s_addr) >> 24 == 127;
    in6_addr six{};
    if (::inet_pton(AF_INET6, text.c_str(), &six) != 1) return false;
    return IN6_IS_ADDR_V4MAPPED(&six) ? six.s6_addr[12] == 127 : IN6_IS_ADDR_LOOPBACK(&six);
}

}  // namespace zabd
