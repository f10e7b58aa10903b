// A client inside this process: an HTTP caller, whom the admin endpoint has authenticated. The core trusts these
// fields.
#pragma once

#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/acl.hpp"
#include "wire/connect.hpp"
#include "wire/error_codes.hpp"
#include "wire/opcodes.hpp"
#include "znode/credential.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace zabd::server {

struct LocalClient {
    std::string address{};
    std::vector<wire::Id> identities{};  // for ACLs, limits and the audit log. The first is that of its address
    // What it has these from, so that a revocation closes its connections. `token` is a fingerprint.
    std::string token{};
    std::shared_ptr<const znode::PresentedCertificate> certificate{};
};

/// A connection that opens or resumes a session, sends at most one request, and hangs up.
struct SessionCall {
    SessionId session = SessionId::kNone;  // kNone: a new one
    wire::Password password{};
    Millis timeout{0};
    std::optional<wire::OpCode> request{};  // one that has no body
    Millis limit{0};                        // after which it hangs up anyway
};
/// The replies that came before the connection ended.
struct SessionAnswer {
    std::optional<wire::ConnectReply> connected{};
    std::optional<wire::ErrorCode> result{};
};

}  // namespace zabd::server
