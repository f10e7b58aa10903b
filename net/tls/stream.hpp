// An encrypted connection over a non-blocking socket. Does not own the socket.
//
// Threads   Not thread-safe, but a stream may move between threads.
#pragma once

#include "net/tls/certificate_facts.hpp"
#include "net/tls/refused_certificate.hpp"

#include <boost/system/error_code.hpp>

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

struct ssl_st;

namespace zabd::tls {

class Context;
class VerifiedPeer;

class Stream {
public:
    enum class Side { kClient, kServer };
    enum class Progress { kDone, kWantsRead, kWantsWrite, kFailed };

    /// `hosts`: names or addresses. If the context's options ask for it, the peer's certificate must be for one.
    Stream(std::shared_ptr<const Context> context, int socket, Side side, std::vector<std::string> hosts);
    ~Stream();

    /// Advances the handshake. Call it first, and again when the socket is ready for the requested read or write.
    [[nodiscard]] Progress handshake();
    /// Whether the handshake has used a session ticket.
    [[nodiscard]] bool resumed() const;
    /// Switches to another descriptor of the same socket.
    void use_descriptor(int socket);
    /// Between these two calls the owner keeps the descriptor open, and the endpoint may shut it down to end the
    /// connection of a revoked certificate. Reads and writes of such a connection fail in any case.
    void attach(int socket);
    void detach(int socket);
    /// Why the handshake or the last call failed. Empty: the peer just closed the connection.
    [[nodiscard]] const std::string& failure() const { return failure_; }
    [[nodiscard]] RefusedCertificate refused_certificate() const { return refused_certificate_; }

    /// Reads until the buffer is full or no input is left. Errors are those of a socket: would_block, eof.
    std::size_t read_some(std::span<char> buffer, boost::system::error_code& error);
    /// Whether input may be left after the last read_some(). If so, read again without waiting for the socket.
    [[nodiscard]] bool more() const { return more_; }
    /// After would_block the next call must begin with the same bytes.
    std::size_t write_some(std::string_view bytes, boost::system::error_code& error);
    /// As write_some(), but leaves the last byte to a call and a record of its own. So the peer's socket stays readable
    /// until the peer reads that byte, however much it has decrypted. After would_block, call the same function again.
    std::size_t write_some_split(std::string_view bytes, boost::system::error_code& error);
    /// Sends close_notify.
    void finish();

    /// The subject of the peer's certificate in all its spellings (subject.hpp). Empty if the peer presented none.
    [[nodiscard]] const std::vector<std::string>& peer_subject() const { return peer_subject_; }
    /// Also after a resumed handshake. Both are null if the peer presented no certificate.
    [[nodiscard]] const CertificateFacts* peer_certificate() const;
    [[nodiscard]] const std::shared_ptr<VerifiedPeer>& peer() const { return peer_; }
    /// Hostname verification against `hosts`, after the handshake. Returns the error, or an empty string.
    [[nodiscard]] std::string host_mismatch(const std::vector<std::string>& hosts) const;

private:
    struct Free {
        void operator()(ssl_st* connection) const;
    };
    [[nodiscard]] bool checks_host() const;
    [[nodiscard]] Progress check_peer();
    [[nodiscard]] boost::system::error_code last_error();
    [[nodiscard]] bool is_shut_out(boost::system::error_code& error) const;

    std::shared_ptr<const Context> context_;
    std::unique_ptr<ssl_st, Free> connection_;
    std::vector<std::string> hosts_;  // empty: no hostname verification
    std::string failure_;
    RefusedCertificate refused_certificate_ = RefusedCertificate::kNone;
    std::vector<std::string> peer_subject_;
    std::shared_ptr<VerifiedPeer> peer_;
    std::chrono::steady_clock::time_point ticket_due_ = std::chrono::steady_clock::time_point::max();
    bool more_ = true;  // the handshake may have read beyond its own end
};

}  // namespace zabd::tls
