// The connection string, such as "a:2181, b, [::1]:2182/app": a list of servers, and the chroot, a path below which all
// paths of the client lie.
//
// Every string that ZooKeeper's Java client accepts is accepted here, with the same meaning: blanks around servers,
// empty items in the list ("a,,b,"), a colon without a port ("a:"), and an IPv6 address without brackets if a port
// follows it ("::1:2181").
//
// A name with several IPv4 addresses, or several IPv6 addresses, stands for one server at each of its addresses.
#pragma once

#include "base/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::client {

inline constexpr std::uint16_t kDefaultPort = 2181;

struct Host {
    std::string name;  // host name or IP address, without brackets
    std::uint16_t port = kDefaultPort;
    std::string address{};  // if the name stands for several servers: the IP address of this one
    friend bool operator==(const Host&, const Host&) = default;
};

/// "db1:2181", "[::1]:2181". The address takes the place of the name, if there is one.
[[nodiscard]] std::string text_of(const Host& host);

struct ConnectionString {
    std::vector<Host> hosts;  // at least one
    std::string chroot;       // empty, or "/a/b"
    bool tls = false;         // it begins with "tls://"

    /// The text of the same servers without the chroot.
    [[nodiscard]] std::string servers() const;

    /// Fails with ErrorKind::kBadConfig and a text that names the invalid part.
    static Result<ConnectionString> parse(std::string_view text);
};

}  // namespace zabd::client
