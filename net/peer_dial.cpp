#include "net/peer_dial.hpp"

#include "base/assert.hpp"
#include "base/host_port.hpp"
#include "base/text.hpp"
#include "net/async_lookup.hpp"
#include "net/peer_authentication.hpp"
#include "net/timer.hpp"
#include "net/tls/endpoint.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <fcntl.h>

#include <algorithm>
#include <list>
#include <map>
#include <utility>
#include <vector>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;
constexpr int kResolveShare = 4;                      // with a fallback address, DNS gets only 1/n of the timeout
constexpr std::chrono::milliseconds kHeadStart{100};  // of each address over the next one
constexpr std::chrono::milliseconds kResolveRetryDelay{
    1000};  // without an answer from any address, the name may have changed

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
    struct Candidate {
        tcp::endpoint endpoint;
        std::string host;  // the name that resolved to it
    };

    Impl(asio::io_context& io_context, KnownAddresses& known_addresses, std::vector<wire::Endpoint> dialled,
         std::chrono::milliseconds timeout_of_all, const PeerTls& peer_tls, OnDone on_done)
        : io(io_context),
          deadline(io),
          timer(io),
          known(known_addresses),
          targets(std::move(dialled)),
          timeout(timeout_of_all),
          tls(peer_tls),
          done(std::move(on_done)) {
        ZABD_ASSERT(!targets.empty());
    }

    void start() {
        deadline.start(timeout, [this] { fail(); });
        for (const auto& target : targets)
            if (is_ip_address(target.host)) add_candidate(target, asio::ip::make_address(target.host));
        look_up();
        if (!candidates.empty() || lookups.empty()) asio::post(io, [self = shared_from_this()] { self->try_next(); });
    }

    void look_up() {
        const bool has_candidate =
            !candidates.empty() || std::ranges::any_of(targets, [this](const wire::Endpoint& target) {
                return known.dialled_from.contains(target.host) || !dns::last_good_answer(target.host).empty();
            });
        for (const auto& target : targets) {
            if (is_ip_address(target.host) || !lookups.try_emplace(target, io).second) continue;
            lookups.at(target).start({target.host, has_candidate ? timeout / kResolveShare : timeout},
                                     [this, &target](const dns::Answer& answer) { on_resolved(target, answer); });
        }
    }

    void on_resolved(const wire::Endpoint& target, const dns::Answer& answer) {
        lookups.erase(target);
        if (answer.error) name_error = "the name " + target.host + " does not resolve: " + answer.message();
        for (const auto& address : answer.addresses) add_candidate(target, address);
        if (known.dialled_from.contains(target.host))
            add_candidate(target, asio::ip::make_address(known.dialled_from.at(target.host)));
        try_next();
    }

    void add_candidate(const wire::Endpoint& target, const asio::ip::address& address) {
        const tcp::endpoint endpoint{address, target.port};
        const auto mistake = known.mistaken.find(target);
        if (mistake != known.mistaken.end() && mistake->second.address == address.to_string() &&
            std::chrono::steady_clock::now() < mistake->second.until) {
            last_error = text_of(endpoint) + ": another server answers at this address";
            return;
        }
        if (std::ranges::count(candidates, endpoint, &Candidate::endpoint) == 0)
            candidates.push_back({endpoint, target.host});
    }

    /// Starts connecting to the next candidate. Earlier attempts continue.
    void try_next() {
        if (!done || connected) return;
        if (failed == candidates.size() && lookups.empty()) return fail();
        if (tried == candidates.size()) return timer.start(kResolveRetryDelay, [this] { look_up(); });
        const auto candidate = candidates[tried++];
        timer.start(kHeadStart, [this] { try_next(); });
        auto& socket = sockets.emplace_back(io);
        socket.async_connect(candidate.endpoint, [self = shared_from_this(), candidate, &socket](error_code error) {
            if (!self->done || self->connected) return;
            if (!error && connected_to_itself(socket)) error = asio::error::connection_refused;
            if (error) return self->on_failure(candidate.endpoint, error);
            self->host = candidate.host;
            self->on_connected(candidate.endpoint, socket);
        });
    }

    void on_failure(const tcp::endpoint& endpoint, const error_code& error) {
        refused = refused || error == asio::error::connection_refused;
        last_error = text_of(endpoint) + ": " + error.message();
        ++failed;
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
        tls.dials ? start_handshake(made) : log_in(made);
    }

    void start_handshake(const Accepted& made) {
        tls.endpoint->connect(
            made.descriptor, host, timeout, [self = shared_from_this(), made](const tls::Handshake& handshake) {
                asio::post(self->io, [self, made, handshake] { self->on_handshake(made, handshake); });
            });
    }

    void on_handshake(Accepted made, const tls::Handshake& handshake) {
        made.tls = handshake.stream;
        if (done && made.tls) return log_in(made);
        ::close(made.descriptor);
        const auto why = handshake.error.empty() ? "the connection was closed" : printable(handshake.error);
        finish({.socket = {},
                .error = host_port_text(made.address, made.port) + ": TLS: " + why,
                .refused_certificate = handshake.refused_certificate});
    }

    void log_in(const Accepted& made) {
        if (login_options == nullptr) return finish({.socket = made});
        deadline.stop();  // authentication has its own deadline
        const auto server = host_port_text(made.address, made.port);
        login = std::make_unique<PeerAuthentication>(
            io, *login_options, made, [this, server](const Result<Accepted>& admitted) {
                if (admitted) return finish({.socket = *admitted});
                finish({.socket = {}, .error = server + ": SASL: " + admitted.error().where});
            });
        login->log_in(host, hello);
    }

    void fail() {
        if (last_error.empty())
            last_error = candidates.empty() ? name_error : text_of(candidates.front().endpoint) + ": no answer";
        finish({.socket = {}, .refused = refused, .error = last_error});
    }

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
        lookups.clear();
        for (auto& socket : sockets) socket.close(ignored);
    }

    asio::io_context& io;
    Timer deadline;
    Timer timer;            // for each head start, then for the next lookup
    KnownAddresses& known;  // not to be used after `done`: its owner may be gone
    const std::vector<wire::Endpoint> targets;
    const std::chrono::milliseconds timeout;
    const PeerTls& tls;
    OnDone done;
    const PeerLinksOptions* login_options = nullptr;
    std::string hello;
    std::unique_ptr<PeerAuthentication> login;
    std::vector<Candidate> candidates;
    std::list<tcp::socket> sockets;                 // one for each candidate that was tried
    std::map<wire::Endpoint, AsyncLookup> lookups;  // in progress
    std::size_t tried = 0;
    std::size_t failed = 0;
    bool refused = false;
    bool connected = false;  // and perhaps in the TLS handshake
    std::string host;        // of the candidate that has connected
    std::string name_error = "the name " + targets.front().host + " does not resolve: no answer";
    std::string last_error;
};

PeerDial::PeerDial(asio::io_context& io, KnownAddresses& known, std::vector<wire::Endpoint> targets,
                   std::chrono::milliseconds timeout, const PeerTls& tls, OnDone done)
    : impl_(std::make_shared<Impl>(io, known, std::move(targets), timeout, tls, std::move(done))) {
    impl_->start();
}

PeerDial::~PeerDial() { impl_->cancel(); }

void PeerDial::log_in(const PeerLinksOptions& options, std::string hello) {
    impl_->login_options = &options;
    impl_->hello = std::move(hello);
}

}  // namespace zabd::net
