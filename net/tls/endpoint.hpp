// Runs the TLS handshakes for one kind of connection, such as client connections, and reloads certificates when their
// files change.
//
// Threads   Thread-safe. Handshakes run on the endpoint's own threads, because their public-key operations take longer
//           than a thousand requests and must not block the core thread.
//
// - The files are polled every few seconds. If new files are unusable, or fail a check of self_test.hpp that the
//   current ones pass, or have a new certificate that is revoked, the endpoint warns and keeps the old files.
// - It ends the open connections of a revoked certificate: when a new CRL is loaded, and within kReviewInterval after
//   `peer_is_revoked` begins to say so. Nothing else affects open connections.
// - Each endpoint has its own ticket keys, so other endpoints reject its tickets. The keys survive a reload.
// - The caller keeps ownership of its sockets. To abort a handshake, shut the socket down.
#pragma once

#include "base/result.hpp"
#include "net/tls/options.hpp"
#include "net/tls/refused_certificate.hpp"
#include "net/tls/self_test.hpp"
#include "net/tls/status.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace zabd::tls {

class Stream;
class TicketKeys;

inline constexpr std::chrono::seconds kReviewInterval{1};

struct Handshake {
    std::shared_ptr<Stream> stream{};  // null: it failed, or there was none
    std::string error{};               // why; empty also if the peer just closed the connection, as probes do
    bool plain = false;                // the peer does not use TLS, and may continue in plaintext
    RefusedCertificate refused_certificate{};
};

struct HandshakeOptions {
    std::chrono::milliseconds timeout{10'000};
    bool plain_too = false;            // port unification: also accept a peer that does not begin with TLS
    std::vector<std::string> hosts{};  // names or addresses; see Options::checks_client_host
};

/// Counts successful handshakes.
struct HandshakeCounts {
    std::uint64_t full = 0;
    std::uint64_t resumed = 0;
};

struct EndpointOptions {
    Options tls;
    std::chrono::seconds ticket_lifetime{0};  // 0: no session resumption
    unsigned threads = 1;
    int niceness = 0;  // of the threads, as in nice(1)
    std::chrono::milliseconds reload_interval{5'000};
    /// Receives warnings about certificates, for the log. Called on a thread of the endpoint.
    std::function<void(const std::string& text)> on_warning = [](const std::string&) {};
    IsRevoked peer_is_revoked{};  // empty: the owner of the connections checks that
    bool reviews_peers = true;    // false: peer_is_revoked applies only to handshakes
    IsRevoked own_is_revoked{};
};

/// Checks that open() could load all files.
[[nodiscard]] Result<void> check(const Options& options);
/// The subjects of CAs that are in the trust store but not trusted. Empty if check() fails.
[[nodiscard]] std::vector<std::string> untrusted_authorities(const Options& options);

class Endpoint {
public:
    using OnDone = std::function<void(Handshake)>;

    static Result<std::unique_ptr<Endpoint>> open(EndpointOptions options);
    /// Aborts the handshakes in progress without calling `done`.
    ~Endpoint();

    /// Starts a server handshake on a non-blocking socket. `done` is called once, on a thread of the endpoint.
    void accept(int socket, HandshakeOptions options, OnDone done);
    /// Starts a client handshake with `host`.
    void connect(int socket, const std::string& host, std::chrono::milliseconds timeout, OnDone done);

    /// Selects the self-test for reloaded files. The default is that of a client port.
    void set_purpose(Purpose purpose);

    [[nodiscard]] Status status() const;
    [[nodiscard]] HandshakeCounts counts() const;
    /// They live as long as the endpoint. Null: no session resumption.
    [[nodiscard]] TicketKeys* ticket_keys() const;

private:
    class Impl;
    explicit Endpoint(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::tls
