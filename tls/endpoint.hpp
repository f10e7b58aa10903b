// TLS for one kind of connections, such as those of clients: handshakes, always with the certificates that are in the
// files now.
//
// Threads   Handshakes run on threads of this object: the keys' arithmetic takes longer than a thousand requests, and
//           whoever serves clients shall not wait for it. The functions may be called from any thread.
// Reload    The files are looked at every few seconds. If they cannot be used, or have a flaw (self_test.hpp) that those
//           in use have not, that is reported, and the old certificates stay. Open connections keep theirs.
// Tickets   Each endpoint has ticket keys of its own, so its tickets are no good at another. They outlast a reload.
// Sockets   stay the caller's. To break off a handshake, shut the socket down.
#pragma once

#include "base/result.hpp"
#include "tls/options.hpp"
#include "tls/self_test.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace zabd::tls {

class Stream;
class TicketKeys;

struct Handshake {
    std::shared_ptr<Stream> stream{};  // null: it failed, or there was none
    std::string error{};               // why; empty also if the peer just closed the connection, as probes do
    bool plain = false;                // the peer does not speak TLS, and may go on without
};

struct HandshakeOptions {
    std::chrono::milliseconds timeout{10'000};
    bool plain_too = false;            // a peer whose first byte is not of a handshake is left alone
    std::vector<std::string> hosts{};  // names or addresses; see Options::checks_client_host
};

/// Of those that have succeeded.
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
    /// Something about the certificates that an operator must know. Called on a thread of the endpoint.
    std::function<void(const std::string& text)> on_warning = [](const std::string&) {};
};

/// Whether open() would find all files in order.
[[nodiscard]] Result<void> check(const Options& options);
/// The subjects of authorities that the trust store has and does not trust. None if check() fails.
[[nodiscard]] std::vector<std::string> untrusted_authorities(const Options& options);

class Endpoint {
public:
    using OnDone = std::function<void(Handshake)>;

    static Result<std::unique_ptr<Endpoint>> open(EndpointOptions options);
    /// Handshakes under way end without a call of `done`.
    ~Endpoint();

    /// As the server. The socket must be non-blocking. `done` is called once, on a thread of the endpoint.
    void accept(int socket, HandshakeOptions options, OnDone done);
    /// As the client of `host`.
    void connect(int socket, const std::string& host, std::chrono::milliseconds timeout, OnDone done);

    /// For the test of new files. Without a call, they are tested as for clients.
    void set_purpose(Purpose purpose);

    /// When the certificate in use expires, or one of its authorities if that is earlier.
    [[nodiscard]] std::chrono::sys_seconds expires() const;
    [[nodiscard]] HandshakeCounts counts() const;
    /// They live as long as the endpoint. Null: no session resumption.
    [[nodiscard]] TicketKeys* ticket_keys() const;

private:
    class Impl;
    explicit Endpoint(std::unique_ptr<Impl> impl);
    std::unique_ptr<Impl> impl_;
};

}  // namespace zabd::tls
