#include "client/hosts.hpp"

#include "base/host_port.hpp"
#include "base/number.hpp"
#include "base/text.hpp"

namespace zabd::client {
namespace {

constexpr std::string_view kBlanks = " \t\r\n\f\v";
constexpr std::string_view kTlsScheme = "tls://";

struct NameAndPort {
    std::string_view name{};
    std::string_view port{};  // empty: the default
    const char* fault = nullptr;
};

NameAndPort split_bracketed(std::string_view text) {
    const auto end = text.find(']');
    if (end == std::string_view::npos) return {.fault = "has no closing bracket"};
    const auto rest = text.substr(end + 1);
    if (rest.empty()) return {.name = text.substr(1, end - 1)};
    if (rest.front() != ':') return {.fault = "has other text than :port after the bracket"};
    if (rest.size() == 1) return {.fault = "has no port after the colon"};
    return {.name = text.substr(1, end - 1), .port = rest.substr(1)};
}

NameAndPort split_plain(std::string_view text) {
    const auto colon = text.rfind(':');
    if (colon == std::string_view::npos) return {.name = text};
    const auto name = text.substr(0, colon);
    if (name.contains(':') && !is_ip_address(name.substr(0, name.find('%'))))
        return {.fault = "is not host:port (put an IPv6 address in brackets)"};
    return {.name = name, .port = text.substr(colon + 1)};
}

Result<Host> parse_host(std::string_view text) {
    const auto refuse = [&](const char* why) {
        return failure(ErrorKind::kBadConfig, "connection string: " + std::string(text) + " " + why);
    };
    const auto [name, port, fault] = text.starts_with('[') ? split_bracketed(text) : split_plain(text);
    if (fault) return refuse(fault);
    if (name.empty()) return refuse("has no host name");
    if (name.find_first_of(kBlanks) != std::string_view::npos) return refuse("has a blank in the host name");
    Host host{.name = std::string(name)};
    if (!port.empty()) {
        host.port = parse_number<std::uint16_t>(port).value_or(0);
        if (host.port == 0) return refuse("has no port from 1 to 65535");
    }
    return host;
}

/// As in a:2181/app,b:2181/app or a/app,b:2181. A comma alone may be a part of a node's name.
bool names_server(std::string_view chroot) {
    const auto comma = chroot.find(',');
    if (comma == std::string_view::npos) return false;
    const auto rest = chroot.substr(comma + 1);
    const auto next = trimmed(rest.substr(0, rest.find_first_of(",/")), kBlanks);
    return next.empty() || next.find_first_of(":.") != std::string_view::npos ||
           rest.ends_with(chroot.substr(0, comma));
}

}  // namespace

std::string text_of(const Host& host) {
    return host_port_text(host.address.empty() ? host.name : host.address, host.port);
}

std::string ConnectionString::servers() const {
    std::string text;
    for (const auto& host : hosts) text += (text.empty() ? "" : ",") + text_of(host);
    return tls ? std::string(kTlsScheme) + text : text;
}

Result<ConnectionString> ConnectionString::parse(std::string_view text) {
    ConnectionString parsed;
    parsed.tls = text.starts_with(kTlsScheme);
    if (parsed.tls) text.remove_prefix(kTlsScheme.size());
    const auto slash = text.find('/');
    const auto hosts = text.substr(0, slash);
    if (slash != std::string_view::npos) parsed.chroot = text.substr(slash);
    if (parsed.chroot == "/") parsed.chroot.clear();
    if (parsed.chroot.ends_with('/') || parsed.chroot.find("//") != std::string::npos) {
        return failure(ErrorKind::kBadConfig, "connection string: " + parsed.chroot + " is not a valid path");
    }
    if (names_server(parsed.chroot)) {
        return failure(ErrorKind::kBadConfig, "connection string: the chroot " + parsed.chroot +
                                                  " names a server. Write the chroot once, after the last server");
    }
    for (auto rest = hosts; !rest.empty();) {
        const auto text_of_host = trimmed(take_until(",", rest), kBlanks);
        if (text_of_host.empty()) continue;
        auto host = ZABD_TRY(parse_host(text_of_host));
        parsed.hosts.push_back(std::move(host));
    }
    if (parsed.hosts.empty()) return failure(ErrorKind::kBadConfig, "connection string: it lists no server");
    return parsed;
}

}  // namespace zabd::client
