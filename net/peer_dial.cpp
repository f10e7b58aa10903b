#include "net/peer_dial.hpp"

#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/peer_login.hpp"
#include "net/peer_timer.hpp"
#include "tls/endpoint.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <fcntl.h>

#include <algorithm>
#include <list>
#include <utility>
#include <vector>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
constexpr int kResolveShare = 4;  // 1/n of the timeout is for the name lookup if addresses of an earlier one are known
constexpr std::chrono::milliseconds kHeadStart{100};   // of each address over the next one
constexpr std::chrono::milliseconds kLookAgain{1000};  // without an answer from any address, the name may have changed

/// When a local port is dialled on which nothing listens, the system may pick that same port as the source, and the
/// socket connects to itself.
bool connected_to_itself(const tcp::socket& socket) {
    error_code error;
    const auto local = socket.local_endpoint(error);
    return !error && local == socket.remote_endpoint(error);
}

std::string text_of(const tcp::endpoint& endpoint) {
    return host_port_text(endpoint.address().to_string(), endpoint.port());
}

}  // namespace

PeerWarning unreachable(ServerId server, const DialOutcome& outcome) {
    const auto id = std::to_string(static_cast<std::int64_t>(server));
    return {.kind = PeerWarning::Kind::kUnreachable,
            .about = id,
            .text = "cannot reach server=" + id + ": " + outcome.error};
}

struct PeerDial::Impl : std::enable_shared_from_this<Impl> {
    Impl(asio::io_context& io_context, KnownAddresses& known_addresses, std::string dialled_host,
         std::uint16_t dialled_port, std::chrono::milliseconds timeout_of_all, const PeerTls& peer_tls, OnDone on_done)
        : io(io_context),
          resolver(io),
          deadline(io),
          timer(io),
          known(known_addresses),
          host(std::move(dialled_host)),
          port(dialled_port),
          timeout(timeout_of_all),
          tls(peer_tls),
          done(std::move(on_done)) {}

    void start() {
        deadline.start(timeout, [this] { on_deadline(); });
        error_code not_numeric;
        const auto address = asio::ip::make_address(host, not_numeric);
        if (!not_numeric) {
            endpoints.emplace_back(address, port);
            return asio::post(resolver.get_executor(), [self = shared_from_this()] { self->try_next(); });
        }
        if (known.resolved.contains(host)) timer.start(timeout / kResolveShare, [this] { try_known(); });
        look_up();
    }

    void look_up() {
        resolver.async_resolve(host, std::to_string(port),
                               [self = shared_from_this()](const error_code& error, const auto& entries) {
                                   self->on_resolved(error, entries);
                               });
    }

    void on_resolved(const error_code& error, const tcp::resolver::results_type& entries) {
        if (!done) return;
        if (error) name_error = error.message();
        if (!error && !entries.empty()) {
            auto& addresses = known.resolved[host];
            addresses.clear();
            for (const auto& entry : entries) addresses.push_back(entry.endpoint().address().to_string());
        }
        try_known();
    }

    void try_known() {
        std::vector<std::string> addresses;
        if (const auto found = known.resolved.find(host); found != known.resolved.end()) addresses = found->second;
        if (const auto found = known.dialled_from.find(host); found != known.dialled_from.end())
            addresses.push_back(found->second);
        for (const auto& address : addresses) {
            const tcp::endpoint endpoint{asio::ip::make_address(address), port};
            if (std::ranges::find(endpoints, endpoint) == endpoints.end()) endpoints.push_back(endpoint);
        }
        if (endpoints.empty()) return finish({.socket = {}, .error = unresolved()});
        try_next();
    }

    /// The attempts that run go on.
    void try_next() {
        if (!done || connected) return;
        if (tried == endpoints.size()) {
            if (!is_ip_address(host)) timer.start(kLookAgain, [this] { look_up(); });
            return;
        }
        const auto endpoint = endpoints[tried++];
        timer.start(kHeadStart, [this] { try_next(); });
        auto& socket = sockets.emplace_back(resolver.get_executor());
        socket.async_connect(endpoint, [self = shared_from_this(), endpoint, &socket](error_code error) {
            if (!self->done || self->connected) return;
            if (!error && connected_to_itself(socket)) error = asio::error::connection_refused;
            if (error) return self->on_failure(endpoint, error);
            self->on_connected(endpoint, socket);
        });
    }

    void on_failure(const tcp::endpoint& endpoint, const error_code& error) {
        refused = refused || error == asio::error::connection_refused;
        last_error = text_of(endpoint) + ": " + error.message();
        if (++failed == endpoints.size()) return finish({.socket = {}, .refused = refused, .error = last_error});
        try_next();
    }

    void on_connected(const tcp::endpoint& endpoint, tcp::socket& socket) {
        error_code error;
        const int descriptor = socket.release(error);
        if (error) return finish({.socket = {}, .error = text_of(endpoint) + ": " + error.message()});
        ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
        connected = true;
        const Accepted made{.descriptor = descriptor,
                            .ipv6 = endpoint.protocol() == tcp::v6(),
                            .address = endpoint.address().to_string(),
                            .port = endpoint.port()};
        tls.dials ? shake_hands(made) : log_in(made);
    }

    void shake_hands(const Accepted& made) {
        tls.endpoint->connect(made.descriptor, host, timeout,
                              [self = shared_from_this(), made](const tls::Handshake& handshake) {
                                  asio::post(self->resolver.get_executor(),
                                             [self, made, handshake] { self->on_handshake(made, handshake); });
                              });
    }

    void on_handshake(Accepted made, const tls::Handshake& handshake) {
        made.tls = handshake.stream;
        if (done && made.tls) return log_in(made);
        ::close(made.descriptor);
        const auto why = handshake.error.empty() ? "the connection was closed" : printable(handshake.error);
        finish({.socket = {}, .error = host_port_text(made.address, made.port) + ": TLS: " + why});
    }

    void log_in(const Accepted& made) {
        if (login_options == nullptr) return finish({.socket = made});
        deadline.stop();  // the login has its own
        const auto server = host_port_text(made.address, made.port);
        login = std::make_unique<PeerLogin>(io, *login_options, made, [this, server](const Result<Accepted>& admitted) {
            if (admitted) return finish({.socket = *admitted});
            finish({.socket = {}, .error = server + ": SASL: " + admitted.error().where});
        });
        login->log_in(host, hello);
    }

    void on_deadline() {
        if (endpoints.empty()) return finish({.socket = {}, .error = unresolved()});
        if (last_error.empty()) last_error = text_of(endpoints.front()) + ": no answer";
        finish({.socket = {}, .refused = refused, .error = last_error});
    }

    [[nodiscard]] std::string unresolved() const { return "the name " + host + " does not resolve: " + name_error; }

    void finish(const DialOutcome& outcome) {
        const auto callback = std::exchange(done, {});
        cancel();
        if (callback) callback(outcome);
    }

    void cancel() {
        error_code ignored;
        done = {};
        login.reset();
        deadline.stop();
        timer.stop();
        resolver.cancel();
        for (auto& socket : sockets) socket.close(ignored);
    }

    asio::io_context& io;
    tcp::resolver resolver;
    PeerTimer deadline;
    PeerTimer timer;        // for the name lookup, then for each head start
    KnownAddresses& known;  // not to be used after `done`: its owner may be gone
    const std::string host;
    const std::uint16_t port;
    const std::chrono::milliseconds timeout;
    const PeerTls& tls;
    OnDone done;
    const PeerLinksOptions* login_options = nullptr;
    std::string hello;
    std::unique_ptr<PeerLogin> login;
    std::vector<tcp::endpoint> endpoints;
    std::list<tcp::socket> sockets;  // one for each endpoint that was tried
    std::size_t tried = 0;
    std::size_t failed = 0;
    bool refused = false;
    bool connected = false;  // and perhaps in the TLS handshake
    std::string name_error = "no answer";
    std::string last_error;
};

PeerDial::PeerDial(asio::io_context& io, KnownAddresses& known, const std::string& host, std::uint16_t port,
                   std::chrono::milliseconds timeout, const PeerTls& tls, OnDone done)
    : impl_(std::make_shared<Impl>(io, known, host, port, timeout, tls, std::move(done))) {
    impl_->start();
}

PeerDial::~PeerDial() { impl_->cancel(); }

void PeerDial::log_in(const PeerLinksOptions& options, std::string hello) {
    impl_->login_options = &options;
    impl_->hello = std::move(hello);
}

}  // namespace zabd::net
