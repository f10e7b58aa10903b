// Credentials and options for the client and the server side of SASL authentication.
#pragma once

#include <map>
#include <optional>
#include <string>

namespace zabd::sasl {

struct Kerberos {
    std::string principal{};     // our own. Empty: any of the keytab, or that of the ticket cache
    std::string keytab{};        // empty: the machine's for a server, none for a client
    std::string ticket_cache{};  // of a client without a keytab; empty: the user's, as kinit fills it
};

/// The kind of connection. DIGEST-MD5 uses different service and server names for each.
enum class Port { kClients, kQuorum };

/// The side that verifies credentials.
struct ServerOptions {
    Port port = Port::kClients;
    std::map<std::string, std::string> passwords{};  // by user, for DIGEST-MD5; secret
    std::optional<Kerberos> kerberos{};
    std::string replay_cache{};  // file of the Kerberos replay cache; empty: the default
};

/// The side that authenticates: with Kerberos if that is set, otherwise with DIGEST-MD5.
struct ClientOptions {
    Port port = Port::kClients;
    std::string user{};
    std::string password{};  // secret
    std::optional<Kerberos> kerberos{};
    std::string server_principal{};  // _HOST stands for the host that is dialled
};

}  // namespace zabd::sasl
