#include "core/clients/authentication.hpp"

#include "base/assert.hpp"
#include "base/text.hpp"
#include "znode/acl_rules.hpp"
#include "znode/super_password.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace zabd::core {
namespace {

constexpr std::size_t kSaslTokenBytesMax = 64 << 10;  // the largest tickets of Active Directory fit

/// Takes the same time wherever the two differ.
bool equal_secrets(std::string_view a, std::string_view b) {
    return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

bool is_among(std::string_view name, const std::vector<std::string>& names) {
    return std::ranges::find(names, name) != names.end();
}

bool has_scheme(const Client& client, std::string_view scheme) {
    return std::ranges::find(client.identities, scheme, &wire::Id::scheme) != client.identities.end();
}

void add_identity(Client& client, wire::Id identity) {
    if (std::ranges::find(client.identities, identity) == client.identities.end())
        client.identities.push_back(std::move(identity));
    client.audit_user = {};
}

std::optional<std::string_view> token_in(const wire::AuthRequest& packet) {
    const auto text = packet.auth.value_or("");
    if (packet.scheme == "token") return trimmed(text, " \t\r\n");  // as read from a file
    const auto password = text.substr(text.find(':') + 1);
    return packet.scheme == "digest" && znode::looks_issued(password) ? std::optional(password) : std::nullopt;
}

/// Identities travel with each request that is forwarded, so their size has a bound.
bool may_add_identity(const Client& client, std::size_t bytes, const Options& options) {
    for (const auto& identity : client.identities) bytes += identity.scheme.size() + identity.id.size();
    return client.identities.size() < options.authentication.identities_max && bytes < options.packet_bytes_max / 2;
}

}  // namespace

bool Authentication::has_enforced_identity(const Client& client) const {
    const auto& schemes = core_.options.authentication.enforced_schemes;
    return schemes.empty() ||
           std::ranges::any_of(schemes, [&](const auto& scheme) { return has_scheme(client, scheme); });
}

void Authentication::add_certificate(Client& client, std::string_view subject) const {
    const std::string name(subject);
    if (!name.empty() && name == core_.options.authentication.super_certificate) add_identity(client, {"super", name});
    add_identity(client, {"x509", name});
}

/// This process's configuration decides who is super, so that a hot restart revokes that like any restart.
void Authentication::review_identities(Client& client) const {
    const auto& options = core_.options;
    auto& identities = client.identities;
    std::erase_if(identities, [&](const wire::Id& one) {
        return one.scheme == "digest" && !options.authentication.digest_enabled;
    });
    const bool super = std::ranges::any_of(identities, [&](const wire::Id& one) {
        if (one.scheme == "digest") return one.id == options.authentication.super_digest;
        return one.scheme == "sasl" && is_among(one.id, options.authentication.super_users);
    });
    if (super || !has_scheme(client, "super")) return;
    if (client.presented) {
        auto& tokens = client.presented->tokens;
        const auto is_recorded = [&](const auto& one) {
            return is_super_password(credentials_.check_token(one), false);
        };
        if (!options.authentication.super_digest.empty() && std::ranges::any_of(tokens, is_recorded)) return;
        std::erase_if(tokens, [&](const auto& one) {  // the former password
            return credentials_.check_token(one).verdict == znode::TokenCheck::Verdict::kUnknown;
        });
    }
    std::erase_if(identities, [](const wire::Id& one) { return one.scheme == "super"; });
}

/// Closes without a reply, so that the client tries again later or elsewhere. AuthFailed would end it for good.
Authentication::Verdict Authentication::drop_connection(const Client& client, Event::Kind why, Outputs& out) const {
    out.items.emplace_back(Event{why, client.session, core_.zxid_applied(), client.status.address});
    return Verdict::kClose;
}

bool Authentication::may_log_in(const Client& client) const {
    return !login_limit_.reached(client.status.address, core_.now.monotonic);
}

// --- auth packets ----------------------------------------------------------------------------------------------------

Authentication::Verdict Authentication::handle_auth(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    const auto& options = core_.options;
    const auto packet = wire::decoded<wire::AuthRequest>(request.body);
    if (!packet || !may_add_identity(client, request.frame.size(), options)) return refuse(client, request, out);
    if (const auto token = token_in(*packet)) {
        client.login_xid = request.header.xid;
        return add_token(client, znode::fingerprint_of(*token),
                         znode::looks_issued(*token) && !core_.pipeline.standalone(), out);
    }
    if (packet->scheme == "digest" && packet->auth && options.authentication.digest_enabled) {
        if (auto password = znode::fingerprint_of_login(*packet->auth);
            credentials_.check_token(password).verdict > znode::TokenCheck::Verdict::kUnknown) {
            client.login_xid = request.header.xid;
            return add_token(client, std::move(password), false, out);  // refuses a former password of the super user
        }
        if (!add_digest(client, *packet->auth)) return drop_connection(client, Event::Kind::kTooManyLogins, out);
    } else if (packet->scheme == "ensemble" && options.authentication.ensemble_names) {
        const auto expected = packet->auth.value_or("");
        auto& counters = core_.status.counters;
        if (expected.empty() || options.authentication.ensemble_names->empty()) {
            ++counters.ensemble_unnamed;
        } else if (is_among(expected, *options.authentication.ensemble_names)) {
            ++counters.ensemble_right;
        } else {
            ++counters.ensemble_wrong;
            return drop_connection(client, Event::Kind::kOtherEnsemble, out);
        }
    } else if (packet->scheme != "ip" && (packet->scheme != "x509" || !has_scheme(client, "x509"))) {
        return refuse(client, request, out);
    }
    replies_.send_header(client, request, Zxid{}, wire::ErrorCode::kOk, out);
    return Verdict::kKeep;
}

/// If this member cannot know, it closes without a reply, and the client tries another.
Authentication::Verdict Authentication::add_token(Client& client, std::string fingerprint, bool may_be_new,
                                                  Outputs& out) {
    using enum znode::TokenCheck::Verdict;
    const auto check = credentials_.check_token(fingerprint);
    if (check.is_issued && !credentials_.are_current()) return Verdict::kClose;
    if (check.verdict == kUnknown && may_be_new) {
        client.presentation().unchecked = std::move(fingerprint);
        client.login = Client::Login::kChecking;
        unchecked_.push_back(client.id);
        return Verdict::kKeep;
    }
    if (check.verdict != kValid) {
        credentials_.refuse(client, client.login_xid, znode::text_of(check.verdict), check.verdict == kRevoked, out);
        audit_.refused(client, wire::OpCode::kAuth, {}, wire::ErrorCode::kAuthFailed, out);
        return Verdict::kClose;
    }
    credentials_.add_token(client, std::move(fingerprint), check);
    for (const auto& identity : check.identities) add_identity(client, identity);
    wire::ReplyWriter writer(out.bytes);
    replies_.send_reply(client, writer, {{client.login_xid, Zxid{}, wire::ErrorCode::kOk}, core_.now.monotonic}, out);
    return Verdict::kKeep;
}

Authentication::Verdict Authentication::token_synced(Client& client, bool passed, Outputs& out) {
    ZABD_ASSERT(client.login == Client::Login::kChecking);
    client.login = Client::Login::kNone;
    return passed ? add_token(client, std::move(client.presented->unchecked), false, out) : Verdict::kClose;
}

/// Every password makes an identity. The server can recognise a wrong one only for the super user.
bool Authentication::add_digest(Client& client, std::string_view user_and_password) {
    const auto& super = core_.options.authentication.super_digest;
    auto id = znode::digest_identity(user_and_password, core_.options.authentication.digest_algorithm);
    if (super.starts_with(id.substr(0, id.find(':') + 1))) {
        if (!may_log_in(client)) return false;
        const auto fingerprint = znode::fingerprint_of_login(user_and_password);
        const auto check = credentials_.check_token(fingerprint);
        const bool is_configured = equal_secrets(id, super);
        if (znode::is_super_password(check, is_configured)) {
            if (!is_configured && !credentials_.are_current()) return false;
            credentials_.add_token(client, fingerprint, check);
            add_identity(client, {"super", ""});
        } else {
            login_limit_.failed(client.status.address, core_.now.monotonic);
        }
    }
    add_identity(client, {"digest", std::move(id)});
    return true;
}

Authentication::Verdict Authentication::refuse(Client& client, const Request& request, Outputs& out) {
    replies_.send_header(client, request, Zxid{}, wire::ErrorCode::kAuthFailed, out);
    ++core_.status.auth_failures;
    out.items.emplace_back(
        Event{Event::Kind::kAuthenticationRefused, client.session, core_.zxid_applied(), client.status.address});
    audit_.refused(client, request.header.op, {}, wire::ErrorCode::kAuthFailed, out);
    return Verdict::kClose;
}

// --- SASL ------------------------------------------------------------------------------------------------------------

Authentication::Verdict Authentication::handle_sasl(Client& client, const Request& request, Outputs& out) {
    ZABD_ASSERT(client.phase == Client::Phase::kOpen);
    ZABD_ASSERT(client.login != Client::Login::kChecking);
    client.login_xid = request.header.xid;
    if (!core_.options.authentication.sasl)
        return send_sasl_token(client, {}, wire::ErrorCode::kOk, out);  // done, without an identity
    if (!may_log_in(client)) return drop_connection(client, Event::Kind::kTooManyLogins, out);
    const auto packet = wire::decoded<wire::SaslToken>(request.body);
    if (!packet || request.body.size() > kSaslTokenBytesMax || !may_add_identity(client, 0, core_.options))
        return refuse(client, request, out);
    client.login = Client::Login::kChecking;
    out.items.emplace_back(CheckSaslToken{client.id, client.status.address, std::string(packet->token.value_or(""))});
    return Verdict::kKeep;
}

Authentication::Verdict Authentication::token_checked(Client& client, const SaslTokenChecked& checked, Outputs& out) {
    using enum SaslTokenChecked::Login;
    ZABD_ASSERT(client.phase != Client::Phase::kClosing);
    ZABD_ASSERT(client.login == Client::Login::kChecking);
    client.login = checked.login == kContinue ? Client::Login::kChallenged : Client::Login::kNone;
    // Again, because many guesses may have been under way at once.
    if (!may_log_in(client)) return drop_connection(client, Event::Kind::kTooManyLogins, out);
    if (checked.login == kFailed) return fail_login(client, out);
    if (checked.login == kDone) {
        add_identity(client, {"sasl", std::string(checked.id)});
        if (is_among(checked.id, core_.options.authentication.super_users)) add_identity(client, {"super", ""});
    }
    return send_sasl_token(client, checked.token, wire::ErrorCode::kOk, out);
}

Authentication::Verdict Authentication::fail_login(Client& client, Outputs& out) {
    using enum wire::ErrorCode;
    ++core_.status.auth_failures;
    login_limit_.failed(client.status.address, core_.now.monotonic);
    audit_.refused(client, wire::OpCode::kSasl, {}, kAuthFailed, out);
    const bool required = is_among("sasl", core_.options.authentication.enforced_schemes);
    if (core_.options.authentication.sasl_may_fail && !required) return send_sasl_token(client, {}, kOk, out);
    return send_sasl_token(client, {}, required ? kSessionClosedRequireAuth : kAuthFailed, out);
}

/// An empty token is sent as null. Unlike other replies, one with an error has its body too.
Authentication::Verdict Authentication::send_sasl_token(Client& client, std::string_view token, wire::ErrorCode error,
                                                        Outputs& out) {
    wire::ReplyWriter writer(out.bytes);
    wire::encode(writer.encoder(), token.empty() ? wire::SaslToken{} : wire::SaslToken{token});
    replies_.send_reply(client, writer, {{client.login_xid, Zxid{}, error}, core_.now.monotonic, true}, out);
    return error == wire::ErrorCode::kOk ? Verdict::kKeep : Verdict::kClose;
}

}  // namespace zabd::core
