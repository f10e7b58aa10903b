#include "base/system/descriptor.hpp"
#include "net/http/connection.hpp"
#include "net/listener.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <exception>
#include <utility>
#include <vector>

namespace zabd::http {
namespace {

namespace asio = boost::asio;

constexpr int kBacklog = -1;  // the system's maximum: thousands of waiters reconnect at once

}  // namespace

struct Server::Impl {
    Impl(asio::io_context& context, Options options, Handler handler)
        : io(context),
          shared(std::make_shared<Shared>(Shared{.options = std::move(options), .handler = std::move(handler)})) {}

    [[nodiscard]] std::vector<Connection*> connections() const {
        std::vector<Connection*> all(shared->evictable.begin(), shared->evictable.end());
        all.insert(all.end(), shared->others.begin(), shared->others.end());
        return all;
    }

    Result<void> open_tls() {
        if (shared->options.tls) tls = ZABD_TRY(tls::Endpoint::open(*shared->options.tls));
        shared->tls = tls.get();
        return {};
    }

    void note_addresses(const net::ListeningSockets& listening) {
        for (const auto& socket : listening) addresses.push_back(net::local_end_of(socket).address);
    }

    void accept_from(net::ListeningSockets listening) {
        listener = net::Listener::adopt(io, std::move(listening), kBacklog,
                                        [this](const auto& one) { serve(one, Connection::Arrival::kNew); });
        port = listener->port();
    }

    void set_paused(bool paused) const {
        shared->paused = paused;
        for (auto* connection : connections()) connection->wake();
    }

    void serve(const net::Accepted& accepted, Connection::Arrival arrival) {
        auto permit = shared->admit();
        if (!permit) {
            arrival = Connection::Arrival::kRefused;
            permit = shared->options.capacity->try_acquire(Capacity::Use::kBrief);
        }
        if (!permit) return shared->turn_away(Descriptor(accepted.descriptor));
        const auto connection = std::make_shared<Connection>(io, shared, accepted, std::move(permit), arrival);
        auto task = connection->run();
        auto done = [connection, shared = shared](const std::exception_ptr& exception) {
            if (!exception || !shared->options.on_failure) return;
            try {
                std::rethrow_exception(exception);
            } catch (const std::exception& what) {
                shared->options.on_failure(what.what());
            }  // run() throws nothing else
        };
        asio::co_spawn(io, std::move(task), std::move(done));
    }

    asio::io_context& io;
    std::shared_ptr<Shared> shared;
    std::unique_ptr<tls::Endpoint> tls;
    std::unique_ptr<net::Listener> listener;
    std::uint16_t port = 0;
    std::vector<std::string> addresses;
    net::HandedPort parked;  // while paused
};

Server::Server(asio::io_context& io, Options options, Handler handler)
    : impl_(std::make_unique<Impl>(io, std::move(options), std::move(handler))) {}

Server::~Server() { stop(); }

Result<void> Server::listen(const std::string& address, std::uint16_t port) {
    ZABD_TRY(impl_->open_tls());
    auto listening = ZABD_TRY(net::listen_on(address, port, kBacklog));
    impl_->note_addresses(listening);
    impl_->accept_from(std::move(listening));
    return {};
}

Result<void> Server::inherit(net::HandedPort port) {
    ZABD_TRY(impl_->open_tls());
    impl_->port = net::local_end_of(port.listening.at(0)).port;
    impl_->note_addresses(port.listening);
    impl_->parked = std::move(port);
    impl_->set_paused(true);
    return {};
}

std::uint16_t Server::port() const { return impl_->port; }

const std::vector<std::string>& Server::addresses() const { return impl_->addresses; }

const tls::Endpoint* Server::tls() const { return impl_->tls.get(); }

void Server::pause() {
    if (!impl_->listener) return;
    impl_->parked.listening = impl_->listener->duplicate();
    if (impl_->parked.listening.empty()) return;  // no descriptor is left, so the next process binds the port anew
    impl_->listener.reset();
    impl_->set_paused(true);
}

bool Server::drain() {
    bool drained = true;
    for (auto* connection : impl_->connections()) drained &= connection->drain();
    return drained;
}

void Server::resume() {
    auto parked = std::exchange(impl_->parked, {});
    if (parked.listening.empty()) return;
    impl_->set_paused(false);
    impl_->accept_from(std::move(parked.listening));
    for (auto& socket : parked.connections)
        if (const auto accepted = net::as_accepted(std::move(socket)))
            impl_->serve(*accepted, Connection::Arrival::kInherited);
}

net::HandedPort Server::stop() {
    auto parked = std::exchange(impl_->parked, {});
    impl_->listener.reset();
    impl_->shared->paused = true;
    for (auto* connection : impl_->connections()) {
        if (auto socket = parked.listening.empty() ? std::nullopt : connection->release())
            parked.connections.push_back(std::move(*socket));
        connection->close();
    }
    return parked;
}

}  // namespace zabd::http
