// The TLS configuration of one side: certificates, trusted CAs, protocols and ciphers. It is immutable: a certificate
// reload creates a new context, and open connections keep the old one.
//
// The defaults are TLS 1.2 and 1.3 with those of OpenSSL's ciphers that have forward secrecy, no renegotiation, no
// compression.
//
// Errors    ErrorKind::kBadConfig names the file or the value.
#pragma once

#include "base/result.hpp"
#include "net/tls/certificate_facts.hpp"
#include "net/tls/options.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

struct ssl_ctx_st;
struct ssl_st;
struct stack_st_X509;
struct x509_st;
struct x509_store_ctx_st;

namespace zabd::tls {

class Revocation;
class StoredLists;
class TicketCache;
class TicketKeys;
struct ChainExpiry;
struct Identity;

/// Changes whenever a file that the options name is replaced.
[[nodiscard]] std::string fingerprint_of_files(const Options& options);

/// See resumption.hpp. By default all handshakes are full.
struct Resumption {
    std::shared_ptr<TicketKeys> keys{};  // as a server
    bool as_client = false;
};

class Context {
public:
    /// Handshakes refuse a peer that `is_revoked`.
    static Result<std::shared_ptr<const Context>> open(const Options& options, Resumption resumption = {},
                                                       IsRevoked is_revoked = {});
    /// Also refuses a CRL that no CA of the stores has signed. A client's stores may lack the server's intermediate CA.
    static Result<std::shared_ptr<const Context>> open_for_server(const Options& options, Resumption resumption = {},
                                                                  IsRevoked is_revoked = {});
    ~Context();

    /// A connection's app data must point to a string, which gets the reason if the peer's certificate is refused.
    /// A connection with a verify callback of its own gets no reason, and no check of revocation.
    [[nodiscard]] ssl_ctx_st* get() const { return context_.get(); }
    [[nodiscard]] const Options& options() const { return options_; }
    /// The earliest expiry in the chain that is currently presented; the maximum time if there is no certificate.
    [[nodiscard]] ChainExpiry chain_expiry() const;
    [[nodiscard]] std::chrono::sys_seconds expires() const;
    /// The subjects of CAs that are in the trust store, but not as trusted entries.
    [[nodiscard]] const std::vector<std::string>& untrusted() const { return untrusted_; }
    [[nodiscard]] const StoredLists& lists() const { return *lists_; }
    /// The certificates of the key store.
    [[nodiscard]] const std::vector<CertificateFacts>& own() const { return own_; }
    /// Whether lists() revokes this one of own().
    [[nodiscard]] bool lists_own(std::size_t index) const;

    /// Whether a full handshake of the connection would now accept this certificate, sent with `chain`, for some host.
    [[nodiscard]] bool accepts(ssl_st* connection, x509_st* certificate, stack_st_X509* chain) const;
    /// Null: that side does not resume.
    [[nodiscard]] TicketKeys* ticket_keys() const { return ticket_keys_.get(); }
    [[nodiscard]] TicketCache* ticket_cache() const { return ticket_cache_.get(); }

private:
    Context(Options options, IsRevoked is_revoked);
    Result<void> load_stores();
    [[nodiscard]] Result<void> check_chain(x509_store_ctx_st* check) const;
    static int verify_chain(x509_store_ctx_st* check, void* context);
    void set_resumption(Resumption resumption);

    const Options options_;
    const IsRevoked is_revoked_;
    std::unique_ptr<ssl_ctx_st, void (*)(ssl_ctx_st*)> context_;
    std::unique_ptr<StoredLists> lists_;
    std::unique_ptr<Revocation> revocation_;  // null: no strict check
    std::shared_ptr<TicketKeys> ticket_keys_;
    std::unique_ptr<TicketCache> ticket_cache_;
    std::vector<Identity> identities_;
    std::vector<ChainExpiry> chain_expiries_;  // one for each identity
    std::vector<CertificateFacts> own_;        // likewise
    std::vector<std::string> untrusted_;
};

}  // namespace zabd::tls
