#include "core/clients/client_credentials.hpp"

#include "wire/auth_refusals.hpp"
#include "wire/frame_writer.hpp"
#include "wire/requests.hpp"

#include <algorithm>

namespace zabd::core {
namespace {

constexpr WallTime kNoExpiry{INT64_MAX};
constexpr Xid kXidAuth = -4;       // as ZooKeeper's clients send it
constexpr Xid kXidEndMark = -102;  // which none sends

bool has_session(const Client& client) {
    return client.phase == Client::Phase::kOpen || client.phase == Client::Phase::kResuming;
}

}  // namespace

// --- logins ----------------------------------------------------------------------------------------------------------

znode::TokenCheck ClientCredentials::check_token(std::string_view fingerprint) const {
    return state().credentials.table().check_token(fingerprint, core_.pipeline.file_tokens(), core_.now.wall);
}

void ClientCredentials::add_token(Client& client, std::string fingerprint, const znode::TokenCheck& check) {
    review_at_ = std::min(review_at_, check.expires.value_or(kNoExpiry));
    client.only_reads = client.only_reads || check.role == znode::Role::kReader;
    auto& tokens = client.presentation().tokens;
    if (std::ranges::find(tokens, fingerprint) != tokens.end()) return;
    count_connection(client, fingerprint, 1);
    tokens.push_back(std::move(fingerprint));
}

void ClientCredentials::add_certificate(Client& client, znode::PresentedCertificate certificate, Outputs& out) {
    if (state().credentials.table().is_revoked(certificate))
        return shut_out(client, wire::kCertificateRevoked, true, out);
    note_use(certificate.key, {core_.now.wall, certificate.subject, certificate.expires});
    if (!client.presentation().certificate) count_connection(client, certificate.key, 1);
    client.presentation().certificate = std::move(certificate);
}

void ClientCredentials::inherited(const Client& client) {
    doubt_all();
    if (!client.presented) return;
    for (const auto& token : client.presented->tokens) count_connection(client, token, 1);
}

void ClientCredentials::closed(const Client& client) {
    if (!client.presented) return;
    for (const auto& token : client.presented->tokens) count_connection(client, token, -1);
    if (const auto& certificate = client.presented->certificate) count_connection(client, certificate->key, -1);
}

void ClientCredentials::count_connection(const Client& client, std::string_view fingerprint, int change) {
    if (client.is_local) return;  // HTTP reports its own uses
    if (!uses_.contains(fingerprint)) note_use(fingerprint, {});
    auto& use = uses_.find(fingerprint)->second;
    use.at = core_.now.wall;
    use.connections = std::max<std::int64_t>(use.connections + change, 0);  // its entry may have been evicted
}

void ClientCredentials::add_local(Client& client, const ClientOpened& opened, Outputs& out) {
    if (!opened.token.empty()) client.presentation().tokens.emplace_back(opened.token);
    if (opened.certificate) client.presentation().certificate = *opened.certificate;
    if (client.presented) review(client, out);
}

void ClientCredentials::release(Client& client) {
    detached_.erase(client.session);
    if (client.is_local && client.presented && !review_detached(client.session, *client.presented))
        detached_.emplace(client.session, std::move(*client.presented));
}

bool ClientCredentials::admits(const Client& client, SessionId session) const {
    if (client.presented && client.presented->certificate && !are_current()) return false;
    return session == SessionId::kNone || !state().credentials.has_end_mark(state().tree, session);
}

void ClientCredentials::refuse(Client& client, Xid xid, std::string_view why, bool revoked, Outputs& out) {
    ++core_.status.auth_failures;
    out.items.emplace_back(Event{Event::Kind::kCredentialRefused, client.session, core_.zxid_applied(),
                                 "address=" + client.status.address + ": " + std::string(why)});
    if (!has_session(client)) return;
    if (revoked) unmarked_.push_back(client.session);
    wire::ReplyWriter writer(out.bytes);
    wire::encode(writer.encoder(), why);
    replies_.send_reply(client, writer, {{xid, Zxid{}, wire::ErrorCode::kAuthFailed}, core_.now.monotonic, true}, out);
}

void ClientCredentials::note_use(std::string_view fingerprint, CredentialUse use) {
    if (const auto known = uses_.find(fingerprint); known != uses_.end()) {
        use.connections = known->second.connections;
        if (use.at >= known->second.at) known->second = std::move(use);
        return;
    }
    if (uses_.size() == kUsesMax) uses_.erase(uses_.begin());
    uses_.emplace(fingerprint, std::move(use));
}

// --- credentials that become invalid ---------------------------------------------------------------------------------

void ClientCredentials::review(Outputs& out) {
    if (!unmarked_.empty()) mark_ends(out);
    const std::pair present(core_.machine().replacements(), state().credentials.restricted_at());
    if (present == reviewed_ && core_.now.wall < review_at_) return;
    if (core_.pipeline.residence() != Residence::kInMemory || !core_.machine().is_consistent()) return;
    reviewed_ = present;
    review_at_ = kNoExpiry;
    for (const auto id : connections_.in_order())
        if (auto& client = connections_.at(id); client.presented && client.phase != Client::Phase::kClosing)
            review(client, out);
    std::erase_if(detached_, [this](const auto& entry) { return review_detached(entry.first, entry.second); });
    mark_ends(out);
}

/// A session that has moved on may have a new credential, as in a rotation.
bool ClientCredentials::review_detached(SessionId session, const Presented& presented) {
    const auto& sessions = core_.sessions;
    const auto* owner = connections_.owner_of(session);
    if (!sessions.accepts(session) || (owner && owner->phase != Client::Phase::kClosing) ||
        sessions.attachments().elsewhere(session, core_.options.zab.self))
        return true;
    const auto is_revoked = [this](const std::string& token) {
        return check_token(token).verdict == znode::TokenCheck::Verdict::kRevoked;
    };
    const bool revoked = std::ranges::any_of(presented.tokens, is_revoked) ||
                         (presented.certificate && state().credentials.table().is_revoked(*presented.certificate));
    if (revoked) unmarked_.push_back(session);
    return revoked;
}

void ClientCredentials::review(Client& client, Outputs& out) {
    using enum znode::TokenCheck::Verdict;
    const auto& [tokens, certificate, unchecked] = *client.presented;
    if (certificate && state().credentials.table().is_revoked(*certificate))
        return shut_out(client, wire::kCertificateRevoked, true, out);
    auto worst = kValid;
    for (const auto& token : tokens) {
        const auto check = check_token(token);
        if (check.verdict == kUnknown && std::ranges::count(client.identities, "super", &wire::Id::scheme) != 0)
            continue;  // the configured password has no record until it is revoked
        worst = std::max(worst, check.verdict);
        review_at_ = std::min(review_at_, check.expires.value_or(kNoExpiry));
    }
    if (worst != kValid) shut_out(client, znode::text_of(worst), worst == kRevoked, out);
}

/// Its waiting events are dropped, because they may show what has happened since.
void ClientCredentials::shut_out(Client& client, std::string_view why, bool revoked, Outputs& out) {
    refuse(client, kXidAuth, why, revoked, out);
    closed(client);
    client.presented.reset();  // it needs no further review
    replies_.note_closed(client);
    out.items.emplace_back(CloseClient{client.id});
}

void ClientCredentials::mark_ends(Outputs& out) {
    const wire::Id super{"super", ""};
    while (!unmarked_.empty() && role_.accepts_writes()) {
        const auto session = unmarked_.back();
        unmarked_.pop_back();
        const auto path = znode::end_mark_path(session);
        const auto body =
            wire::encoded(wire::CreateRequest{path, "", znode::credentials_acl(), wire::CreateMode::kEphemeral});
        if (core_.sessions.accepts(session) && router_.has_log_space_for(wire::OpCode::kCreate, body.size()))
            router_.submit({session, kXidEndMark, {&super, 1}, core_.now.wall}, wire::OpCode::kCreate, body, out);
    }
}

void ClientCredentials::changed_by(SessionId session, Outputs& out) {
    if (state().credentials.has_end_mark(state().tree, session)) replies_.disconnect(session, out);
    review(out);
}

}  // namespace zabd::core
