// The members of an ensemble as text: the lines server.N, group.N, weight.N and version. They appear in zoo.cfg, in
// /zookeeper/config, in reconfig requests and in packets between servers.
//
// Errors    ErrorKind::kBadConfig. The text about a single line continues a sentence that begins with this line.
#pragma once

#include "base/ids.hpp"
#include "base/result.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::wire {

struct Endpoint {
    std::string host;
    std::uint16_t port = 0;
    friend auto operator<=>(const Endpoint&, const Endpoint&) = default;
};

/// 0.0.0.0 and the like: every address of a machine, and so none that another machine could dial.
[[nodiscard]] bool is_wildcard(std::string_view host);

/// Per server. This many host names of maximum length fit into the hello of an election link.
inline constexpr std::size_t kAddressesMax = 7;

/// Where a server listens for the others, in one of its networks.
struct ServerAddress {
    std::string host;
    std::uint16_t quorum_port = 0;
    std::uint16_t election_port = 0;
    friend auto operator<=>(const ServerAddress&, const ServerAddress&) = default;
};

struct EnsembleServer {
    std::string host;  // for the quorum port and the election port
    std::uint16_t quorum_port = 0;
    std::uint16_t election_port = 0;
    bool observer = false;
    std::optional<Endpoint> client;           // host is 0.0.0.0 if the line has only a port
    std::vector<ServerAddress> further{};     // all addresses are in ascending order, as ZooKeeper prints them
    std::optional<Endpoint> secure_client{};  // like `client`, for TLS

    /// The first address, and the further ones.
    [[nodiscard]] std::vector<ServerAddress> addresses() const;
    void take_addresses_of(const EnsembleServer& other);
    [[nodiscard]] std::vector<Endpoint> quorum_endpoints() const;
    [[nodiscard]] std::vector<Endpoint> election_endpoints() const;
    /// Where clients connect; nullopt: the line does not say.
    [[nodiscard]] std::optional<Endpoint> for_clients() const;
    [[nodiscard]] std::optional<Endpoint> for_secure_clients() const;
    friend bool operator==(const EnsembleServer&, const EnsembleServer&) = default;
};

/// Parses host:quorumPort:electionPort[:role][;[[host:]clientPort][;[host:]secureClientPort]].
/// IPv6 addresses are in brackets. Before the first semicolon there may be several addresses, with | between them.
Result<EnsembleServer> parse_server(std::string_view text);
[[nodiscard]] std::optional<ServerId> parse_server_number(std::string_view text);
/// "server.2"
[[nodiscard]] std::string server_key(ServerId id);
/// "zk2:2888:3888", with | between several addresses
[[nodiscard]] std::string addresses_text(const EnsembleServer& server);
/// "server.2=zk2:2888:3888:participant;0.0.0.0:2181"
[[nodiscard]] std::string server_line(ServerId id, const EnsembleServer& server);

struct EnsembleLines {
    std::map<ServerId, EnsembleServer> servers;
    std::map<std::int64_t, std::set<ServerId>> groups;
    std::map<ServerId, std::int64_t> weights;
    Zxid version{};  // of the transaction that made these the members. 0: no leader has confirmed them

    /// `key` is server.N, group.N, weight.N or version.
    Result<void> add(std::string_view key, std::string_view value);
    [[nodiscard]] std::set<ServerId> voters() const;
    [[nodiscard]] std::set<ServerId> observers() const;
    /// Some line has more than one address.
    [[nodiscard]] bool has_further_addresses() const;
    /// Some line has a secure client port, which ZooKeeper up to 3.9 cannot read.
    [[nodiscard]] bool has_secure_ports() const;
    friend bool operator==(const EnsembleLines&, const EnsembleLines&) = default;
};

/// The parts between commas and line ends, without blanks around them and without empty ones.
[[nodiscard]] std::vector<std::string_view> list_items(std::string_view text);
/// Such a list of lines. The error quotes the line.
Result<EnsembleLines> parse_server_lines(std::string_view text);
/// The lines of another server, which may be ZooKeeper: numbers may have 32 bits, and invalid lines are left out.
[[nodiscard]] EnsembleLines readable_server_lines(std::string_view text);
/// The lines in ascending order, each with its line end, and without the version.
[[nodiscard]] std::string lines_text_of(const EnsembleLines& lines);
/// The text that servers send to each other and to clients: the same, and then the version.
[[nodiscard]] std::string config_text_of(const EnsembleLines& lines);

/// A version is hexadecimal, without 0x.
[[nodiscard]] std::string version_text(Zxid version);
[[nodiscard]] std::optional<Zxid> parse_version(std::string_view text);
/// The version in the last line of a configuration's text; 0 if there is none.
[[nodiscard]] Zxid version_in(std::string_view config_text);

}  // namespace zabd::wire
