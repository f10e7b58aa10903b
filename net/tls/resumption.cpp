#include "net/tls/resumption.hpp"

#include "net/tls/certificate.hpp"
#include "net/tls/context.hpp"
#include "net/tls/ticket_keys.hpp"

#include <openssl/core_names.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace zabd::tls {
namespace {

constexpr std::size_t kTicketChainBytesMax = 8 << 10;  // clients limit the size of a ticket
constexpr std::size_t kCachedTicketsMax = 8;

const Context& context_of(const SSL_CTX* context) {
    return *static_cast<const Context*>(SSL_CTX_get_app_data(context));
}
const Context& context_of(const SSL* connection) { return context_of(::SSL_get_SSL_CTX(connection)); }

/// Returns 1 if the cipher and the MAC are ready, 0 to continue without the ticket, and -1 on failure.
int use_ticket_key(SSL* connection, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher, EVP_MAC_CTX* mac,
                   int encrypts) {
    auto& keys = *context_of(connection).ticket_keys();
    const auto key =
        encrypts != 0 ? keys.rotate() : keys.find({reinterpret_cast<const char*>(name), TicketKey::kNameBytes});
    if (!key) return 0;
    if (encrypts != 0) {
        if (::SSL_session_reused(connection) == 1) return 0;  // OpenSSL asks if a bad ticket came before a good one
        std::ranges::copy(key->name(), reinterpret_cast<char*>(name));
        if (::RAND_bytes(iv, EVP_MAX_IV_LENGTH) != 1) return -1;
    }
    char digest[] = "SHA256";
    const std::array parameters{::OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
                                ::OSSL_PARAM_construct_end()};
    const bool ready =
        ::EVP_CipherInit_ex(cipher, ::EVP_aes_256_cbc(), nullptr, key->for_cipher(), iv, encrypts) == 1 &&
        ::EVP_MAC_init(mac, key->for_mac(), TicketKey::kSecretBytes, parameters.data()) == 1;
    return ready ? 1 : -1;
}

/// OpenSSL puts only the client's own certificate into a ticket. A client whose chain does not fit cannot resume.
int store_intermediates(SSL* connection, void*) {
    std::vector<unsigned char> bytes;
    const auto* sent = ::SSL_get_peer_cert_chain(connection);
    for (int i = 0; i < sk_X509_num(sent); ++i) {
        auto* certificate = sk_X509_value(sent, i);
        const auto size = static_cast<std::size_t>(::i2d_X509(certificate, nullptr));
        if (is_root(certificate) || size > kTicketChainBytesMax - bytes.size()) continue;
        bytes.resize(bytes.size() + size);
        auto* at = bytes.data() + bytes.size() - size;
        ::i2d_X509(certificate, &at);
    }
    return ::SSL_SESSION_set1_ticket_appdata(::SSL_get_session(connection), bytes.data(), bytes.size());
}

bool may_resume(SSL* connection, SSL_SESSION* session) {
    const auto& context = context_of(connection);
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    if (context.expires() <= now) return false;  // the client would refuse our certificate if it saw it
    auto* certificate = ::SSL_SESSION_get0_peer(session);
    if (certificate == nullptr) return context.options().client_certificate != ClientCertificate::kNeed;
    return context.accepts(connection, certificate, stored_intermediates(session).get());
}

SSL_TICKET_RETURN check_ticket(SSL* connection, SSL_SESSION* session, const unsigned char*, std::size_t,
                               SSL_TICKET_STATUS status, void*) {
    const bool decrypted = status == SSL_TICKET_SUCCESS || status == SSL_TICKET_SUCCESS_RENEW;
    return decrypted && may_resume(connection, session) ? SSL_TICKET_RETURN_USE : SSL_TICKET_RETURN_IGNORE_RENEW;
}

/// A ticket holds only where these settings are the same. The verify mode decides whether a client has an identity, and
/// TLS 1.2 would resume with a cipher that is no longer allowed.
void bind_tickets_to_settings(SSL_CTX* context) {
    auto settings = std::to_string(::SSL_CTX_get_verify_mode(context));
    const auto* ciphers = ::SSL_CTX_get_ciphers(context);
    for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i)
        settings.append(":").append(::SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, i)));
    std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
    ::SHA256(reinterpret_cast<const unsigned char*>(settings.data()), settings.size(), hash.data());
    ::SSL_CTX_set_session_id_context(context, hash.data(), SHA256_DIGEST_LENGTH);
}

}  // namespace

Chain stored_intermediates(SSL_SESSION* session) {
    void* bytes = nullptr;
    std::size_t size = 0;
    ::SSL_SESSION_get0_ticket_appdata(session, &bytes, &size);
    Chain chain(sk_X509_new_null());
    for (const auto *at = static_cast<const unsigned char*>(bytes), *end = at + size; at != end;) {
        auto* certificate = ::d2i_X509(nullptr, &at, end - at);
        if (certificate == nullptr) break;
        sk_X509_push(chain.get(), certificate);
    }
    return chain;
}

void issue_tickets(SSL_CTX* context) {
    ::SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
    ::SSL_CTX_set_num_tickets(context, 1);
    ::SSL_CTX_set_timeout(context, context_of(context).ticket_keys()->ticket_lifetime().count());
    ::SSL_CTX_set_tlsext_ticket_key_evp_cb(context, use_ticket_key);
    ::SSL_CTX_set_session_ticket_cb(context, store_intermediates, check_ticket, nullptr);
    bind_tickets_to_settings(context);
}

/// After a quarter to a half of the lifetime. The jitter spreads the refreshes of clients that connected together.
std::chrono::steady_clock::time_point next_ticket_time(const SSL* connection) {
    const auto* keys = context_of(connection).ticket_keys();
    if (keys == nullptr || ::SSL_is_server(connection) != 1 || ::SSL_version(connection) < TLS1_3_VERSION ||
        ::SSL_session_reused(connection) == 1)
        return std::chrono::steady_clock::time_point::max();
    std::uint32_t jitter = 0;
    ::RAND_bytes(reinterpret_cast<unsigned char*>(&jitter), sizeof jitter);
    const auto quarter = std::chrono::milliseconds(keys->ticket_lifetime()) / 4;
    return std::chrono::steady_clock::now() + quarter + std::chrono::milliseconds(jitter) % quarter;
}

/// Only if the socket is writable, because OpenSSL reads nothing while a ticket is half sent.
bool refresh_ticket(SSL* connection) {
    pollfd socket{.fd = ::SSL_get_fd(connection), .events = POLLOUT, .revents = 0};
    return !SSL_want_write(connection) && ::poll(&socket, 1, 0) == 1 && ::SSL_new_session_ticket(connection) == 1;
}

// --- the client ------------------------------------------------------------------------------------------------------

TicketCache::TicketCache(SSL_CTX* context) {
    ::SSL_CTX_clear_options(context, SSL_OP_NO_TICKET);
    ::SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
    ::SSL_CTX_sess_set_new_cb(context, [](SSL* connection, SSL_SESSION* session) {
        context_of(connection).ticket_cache()->keep(connection, session);
        return 0;  // the session stays OpenSSL's
    });
}

/// Copies the session, as does offer(), because OpenSSL invalidates the session of a connection that breaks.
void TicketCache::keep(const SSL* connection, SSL_SESSION* session) {
    const auto* certificate = ::SSL_SESSION_get0_peer(session);
    if (certificate == nullptr || ::SSL_SESSION_has_ticket(session) != 1 || ::SSL_session_reused(connection) == 1)
        return;
    const std::chrono::seconds lifetime(::SSL_SESSION_get_ticket_lifetime_hint(session));
    Ticket ticket{Session(::SSL_SESSION_dup(session)),
                  Chain(::X509_chain_up_ref(::SSL_get_peer_cert_chain(connection))),
                  std::chrono::system_clock::now() + lifetime};
    if (!ticket.session) return;
    const std::lock_guard lock(mutex_);
    std::erase_if(tickets_, [&](const Ticket& older) {
        return ::X509_cmp(::SSL_SESSION_get0_peer(older.session.get()), certificate) == 0;
    });
    if (tickets_.size() == kCachedTicketsMax) tickets_.pop_back();
    tickets_.push_front(std::move(ticket));
}

void TicketCache::offer(SSL* connection, std::span<const std::string> hosts) {
    const std::lock_guard lock(mutex_);
    const auto usable = std::ranges::find_if(tickets_, [&](const Ticket& ticket) {
        auto* certificate = ::SSL_SESSION_get0_peer(ticket.session.get());
        return std::chrono::system_clock::now() < ticket.expires &&
               (hosts.empty() || is_for_any_host(certificate, hosts)) &&
               context_of(connection).accepts(connection, certificate, ticket.chain.get());
    });
    if (usable != tickets_.end())
        ::SSL_set_session(connection, Session(::SSL_SESSION_dup(usable->session.get())).get());
}

void TicketCache::clear() {
    const std::lock_guard lock(mutex_);
    tickets_.clear();
}

}  // namespace zabd::tls
