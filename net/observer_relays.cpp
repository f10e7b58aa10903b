#include "net/observer_relays.hpp"

#include "net/peer_socket.hpp"
#include "net/timer.hpp"
#include "wire/quorum.hpp"

#include <unistd.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace zabd::net {

class ObserverRelays::Relay {
public:
    Relay(ObserverRelays& all, const Accepted& observer, PeerAddress leader)
        : all_(all), from_(observer.address), leader_address_(std::move(leader)), deadline_(all.io_) {
        observer_.socket.emplace(all.io_, observer, observer_);
        deadline_.start(all.options_.hello_timeout, [this] { end(); });
    }

private:
    struct Side final : PeerSocketEvents {
        Side(Relay& of, Side& opposite) : relay(of), other(opposite) {}

        void on_bytes(std::string_view bytes) override {
            if (!other.socket) return relay.on_first_bytes(bytes);
            other.socket->send(bytes);
            other.socket->flush();
            other.on_writable();
        }
        void on_writable() override {
            other.socket->hold_input(socket->waiting_bytes() > relay.all_.options_.congested_bytes);
        }
        void on_lost() override { relay.end(); }

        Relay& relay;
        Side& other;
        std::optional<PeerSocket> socket;
    };

    void on_first_bytes(std::string_view bytes) {
        first_bytes_.append(bytes);
        if (first_bytes_.size() < wire::kPacketHeadBytes) return;
        if (!wire::begins_as_zookeeper_observer(first_bytes_)) {
            return fail({.kind = PeerWarning::Kind::kNotAServer,
                         .about = from_,
                         .text = "refused a connection to observerMasterPort from " + from_ +
                                 ": it does not send what an observer of ZooKeeper 3.5 or later sends"});
        }
        deadline_.stop();
        observer_.socket->hold_input(true);
        const auto& options = all_.options_;
        dial_ = std::make_unique<PeerDial>(all_.io_, all_.known_, leader_address_.quorum, options.leader_dial_timeout,
                                           options.tls, [this](const DialOutcome& outcome) { on_dialled(outcome); });
        if (options.sasl.login != nullptr) dial_->log_in(options, {});
    }

    void on_dialled(const DialOutcome& outcome) {
        dial_.reset();
        if (outcome.socket.descriptor < 0) return fail(unreachable(leader_address_.server, outcome));
        leader_.socket.emplace(all_.io_, outcome.socket, leader_);
        observer_.on_bytes(std::exchange(first_bytes_, {}));
    }

    void fail(const PeerWarning& warning) {
        auto& events = all_.events_;
        end();
        events.on_peer_warning(warning);
    }

    /// Destroys this object.
    void end() {
        all_.relays_.remove_if([this](const auto& relay) { return relay.get() == this; });
    }

    ObserverRelays& all_;
    const std::string from_;
    const PeerAddress leader_address_;
    Side observer_{*this, leader_};
    Side leader_{*this, observer_};
    std::string first_bytes_;  // of the observer, until the leader is connected
    Timer deadline_;
    std::unique_ptr<PeerDial> dial_;
};

ObserverRelays::ObserverRelays(boost::asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known,
                               PeerEvents& events)
    : io_(io), options_(options), known_(known), events_(events) {}

ObserverRelays::~ObserverRelays() = default;

void ObserverRelays::accept(const Accepted& observer, const PeerAddress& leader) {
    if (relays_.size() >= options_.peers.size() + options_.incoming_max) {
        ::close(observer.descriptor);
        return;
    }
    relays_.push_back(std::make_unique<Relay>(*this, observer, leader));
}

void ObserverRelays::close_all() { relays_.clear(); }

}  // namespace zabd::net
