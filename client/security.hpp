// The client's use of TLS and SASL. A project that builds the library from its sources has them only if it asks for
// them (subproject.cmake); else encrypt() and begin_login() fail and say so.
//
// A server that resumes a TLS session presents no certificate. So the client offers a ticket only if all of this holds:
// - The certificate of the server that issued it still verifies, with its chain.
// - That certificate is valid for the host that is dialled now, or for Tls::server_name (RFC 8446, 4.6.1).
// - The client's own certificate and CA files are unchanged, and no handshake has ended with a TLS error since.
#pragma once

#include "base/result.hpp"
#include "client/options.hpp"
#include "client/sasl_login.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::tls {
class Context;
class Stream;
}  // namespace zabd::tls

namespace zabd::client {

/// A socket that is reused for successive connections, each with or without TLS.
class Channel {
public:
    explicit Channel(const boost::asio::any_io_executor& executor) : socket_(executor) {}
    Channel(const Channel&) = delete;
    Channel& operator=(const Channel&) = delete;
    ~Channel() { close(); }

    /// Tries the addresses in their order. close() ends it early, with operation_aborted.
    boost::asio::awaitable<boost::system::error_code> connect(std::vector<boost::asio::ip::tcp::endpoint> endpoints);
    /// In place of connect(): see Options::open_socket.
    boost::system::error_code open(const std::function<int()>& open_socket,
                                   const boost::asio::ip::tcp& protocol = boost::asio::ip::tcp::v4());
    /// In place of connect(): takes the connection of `other`, which has not begun TLS.
    void adopt(Channel& other);
    /// The socket, for async_wait(). The functions below need it to be non-blocking, as it is after connect().
    [[nodiscard]] boost::asio::ip::tcp::socket& socket() { return socket_; }
    /// Reads the files, unless they are unchanged since the last call.
    Result<void> load(const Tls& options);
    /// Whether they have changed since then.
    [[nodiscard]] bool has_new_files(const Tls& options) const;
    /// The TLS handshake. close() ends it early.
    boost::asio::awaitable<Result<void>> encrypt(const Tls& options, const std::string& host);
    void close();

    std::size_t read_some(std::span<char> buffer, boost::system::error_code& error);
    /// If false, the caller may read from socket() in place of read_some().
    [[nodiscard]] bool encrypted() const { return tls_ != nullptr; }
    /// Whether the next read_some() may return buffered TLS data although the socket has none.
    [[nodiscard]] bool more() const;
    /// May take bytes and still report would_block. Then call it again when the socket is writable, even without bytes.
    std::size_t write_some(std::string_view bytes, boost::system::error_code& error);
    /// Describes an error of these calls.
    [[nodiscard]] std::string explain(const boost::system::error_code& error);
    /// Whether the server has ended the latest TLS connection with the alert that our certificate is revoked. Valid after
    /// encrypt() or explain(), also once the socket is closed.
    [[nodiscard]] bool certificate_revoked() const { return revoked_; }

private:
    Result<void> begin_tls(const Tls& options, const std::string& host);

    boost::asio::ip::tcp::socket socket_;
    std::shared_ptr<const tls::Context> context_;
    std::string files_state_;  // when context_ was made
    std::shared_ptr<tls::Stream> tls_;
    bool revoked_ = false;
    std::string unwritten_;  // TLS has begun to send these, so they can no longer be withdrawn
};

/// Validates the settings, without contacting a server or a KDC.
[[nodiscard]] Result<void> check(const Sasl& options);

/// Runs the first step of the SASL exchange. Kerberos may wait for its KDC.
[[nodiscard]] Result<Login> begin_login(const Sasl& options, const std::string& host);

}  // namespace zabd::client
