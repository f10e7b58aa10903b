// A listening TCP port, with a socket for each address. Accepted connections are passed on as file descriptors.
//
// Threads   Everything runs on the thread of the io_context.
// Bounds    When the process has no file descriptor left, the listener closes a spare one, accepts the waiting
//           connection with it, closes that connection and pauses for 100 ms. So the peer sees a close instead of a
//           hang, and the loop does not spin.
//
// In containers, a host name may resolve to this machine only after the process has started. open_when_resolved() waits
// for that.
#pragma once

#include "base/result.hpp"
#include "base/system/descriptor.hpp"
#include "net/listening_sockets.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace boost::asio {
class io_context;
}

namespace zabd::tls {
class Stream;
}

namespace zabd::net {

/// A connected TCP socket, non-blocking and close-on-exec. The receiver owns the descriptor.
struct Accepted {
    int descriptor = -1;
    bool ipv6 = false;    // address family of the socket; `address` may still be IPv4
    std::string address;  // text; an IPv4-mapped IPv6 address is given as IPv4
    std::uint16_t port = 0;
    std::shared_ptr<tls::Stream> tls{};  // null: plain TCP
    std::string unread{};                // already read from the socket, for its next owner
    bool stranger = false;               // see peer_links.hpp
};

/// For a socket that another process has accepted. nullopt: it is no longer connected.
[[nodiscard]] std::optional<Accepted> as_accepted(Descriptor socket);

struct LocalEnd {
    std::string address;  // as in Accepted
    std::uint16_t port = 0;
};
/// Where a TCP socket listens, or which address of this machine its peer has connected to.
[[nodiscard]] LocalEnd local_end_of(const Descriptor& socket);
/// On any address. Slow: it looks at all descriptors.
[[nodiscard]] bool this_process_listens_on(std::uint16_t port);

class Listener {
public:
    using OnAccept = std::function<void(Accepted)>;

    /// Binds and listens: see listen_on().
    static Result<std::unique_ptr<Listener>> open(boost::asio::io_context& io, const std::string& address,
                                                  std::uint16_t port, int backlog, OnAccept on_accept);
    /// Like open(), but resolves a host name asynchronously, and retries until it resolves to this machine.
    static Result<std::unique_ptr<Listener>> open_when_resolved(boost::asio::io_context& io, const std::string& address,
                                                                std::uint16_t port, int backlog, OnAccept on_accept);
    /// Takes ownership of sockets that are listening, or were until shutdown(2).
    static std::unique_ptr<Listener> adopt(boost::asio::io_context& io, ListeningSockets listening, int backlog,
                                           OnAccept on_accept);
    ~Listener();

    [[nodiscard]] bool listens() const;
    /// Why the port is not open yet, with address and port. Its text is empty if the port is open or being opened.
    [[nodiscard]] const Error& listen_error() const;
    [[nodiscard]] std::uint16_t port() const;
    /// Duplicates the descriptors. They keep the port open, and new connections wait in the backlog. Empty if no
    /// descriptor is left.
    [[nodiscard]] ListeningSockets duplicate() const;

private:
    struct Impl;
    explicit Listener(std::shared_ptr<Impl> impl);
    std::shared_ptr<Impl> impl_;
};

}  // namespace zabd::net
