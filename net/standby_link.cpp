#include "net/standby_link.hpp"

#include <poll.h>
#include <unistd.h>

#include <utility>

namespace zabd::net {
namespace {

bool is_closed_by_peer(const Accepted& socket) {
    pollfd state{.fd = socket.descriptor, .events = POLLRDHUP, .revents = 0};
    return ::poll(&state, 1, 0) != 0;
}

}  // namespace

void StandbyLink::keep(const PeerAddress& peer) {
    drop_if_stale(peer);
    expiry_.start(options_.standby_lifetime, [this] { drop(); });
    const auto now = std::chrono::steady_clock::now();
    if (now < dial_at_) return;
    dial_at_ = now + options_.standby_renewal;
    targets_ = peer.quorum;
    const auto on_dialled = [this](const DialOutcome& outcome) {
        replace(outcome.socket.descriptor >= 0 ? std::optional(outcome.socket) : std::nullopt);
        dialling_.reset();
    };
    dialling_ =
        std::make_unique<PeerDial>(io_, known_, targets_, options_.leader_dial_timeout, options_.tls, on_dialled);
    if (options_.sasl.login != nullptr) dialling_->log_in(options_, {});
}

std::optional<Accepted> StandbyLink::take(const PeerAddress& peer) {
    drop_if_stale(peer);
    auto socket = std::exchange(socket_, std::nullopt);
    drop();
    return socket;
}

void StandbyLink::drop_if_stale(const PeerAddress& peer) {
    if (peer.quorum != targets_ || (socket_ && is_closed_by_peer(*socket_))) drop();
}

void StandbyLink::drop() {
    replace(std::nullopt);
    dialling_.reset();
    dial_at_ = {};
}

void StandbyLink::replace(std::optional<Accepted> socket) {
    if (socket_) ::close(socket_->descriptor);
    socket_ = std::move(socket);
}

}  // namespace zabd::net
