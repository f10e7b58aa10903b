// A server's TLS handshake with itself, in memory: what its peers will object to, as far as its own files tell.
//
// Any port   The protocols and ciphers fit the key. The certificate is for servers (serverAuth). It is valid now, and
//            so are its authorities. If peers must show certificates, some certificate of the trust store is valid.
// Members    also dial, and are taken to have equal trust stores. So the certificate must be trusted, be for clients
//            too (clientAuth), and name the hosts of the server line, unless the options turn such a check off.
// Not known  What clients trust and which name they dial. Revocation, because the test uses no network.
// Flaws      are no proof: a trust store may hold the other members' certificates and not the own one. So a start only
//            warns of them, and a change is refused only for a flaw that is new.
// Threads    any.
#pragma once

#include "base/result.hpp"
#include "tls/options.hpp"

#include <optional>
#include <string>
#include <vector>

namespace zabd::tls {

class Context;

/// What a port is for. The default fits the ports for clients and HTTPS.
struct Purpose {
    bool between_members = false;
    std::vector<std::string> hosts{};  // of the member's own server line; 0.0.0.0 and :: are skipped
};

struct Flaw {
    enum class Kind { kHandshake, kDates, kAuthorityDates, kKeyUsage, kUntrusted, kHost, kTrustsNobody };
    Kind kind;
    std::string text;  // names the file, the certificate, the cause and the remedy
};

/// At most one flaw of each kind; none if all is well. An error: the files cannot be used at all, as with check().
[[nodiscard]] Result<std::vector<Flaw>> self_test(const Options& options, const Purpose& purpose = {});
[[nodiscard]] std::vector<Flaw> self_test(const Context& context, const Purpose& purpose);

/// The reason to refuse a change: the first flaw `after` it whose kind was not there `before`.
[[nodiscard]] std::optional<Flaw> new_flaw(const std::vector<Flaw>& before, const std::vector<Flaw>& after);

}  // namespace zabd::tls
