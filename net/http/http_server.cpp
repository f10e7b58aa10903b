#include "base/system/descriptor.hpp"
#include "net/http/connection.hpp"
#include "net/listener.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <unistd.h>

#include <exception>
#include <utility>

namespace zabd::admin::http {
namespace {

namespace asio = boost::asio;

constexpr int kBacklog = 128;
/// Connections beyond connections_max that still get the answer 503; further ones are only closed.
constexpr std::size_t kRefusedMax = 64;

}  // namespace

struct Server::Impl : std::enable_shared_from_this<Server::Impl> {
    Impl(asio::io_context& context, Options options, Handler handler)
        : io(context),
          shared(std::make_shared<Shared>(Shared{.options = std::move(options), .handler = std::move(handler)})) {}

    void handle_connection(const net::Accepted& accepted) {
        const auto descriptors = shared->connections.size() + 2 * handshakes + (tls ? 2 : 1);
        if (shared->connections.size() + handshakes >= shared->options.connections_max + kRefusedMax ||
            descriptors > shared->options.descriptors_max) {
            ::close(accepted.descriptor);
            return;
        }
        if (!tls) return serve(accepted);
        ++handshakes;
        const tls::HandshakeOptions options{.timeout = shared->options.request_timeout,
                                            .plain_too = shared->options.plain_too};
        const auto socket = std::make_shared<Descriptor>(accepted.descriptor);
        tls->accept(socket->get(), options,
                    [weak = weak_from_this(), &io = io, accepted, socket](const tls::Handshake& handshake) {
                        asio::post(io, [weak, accepted, socket, handshake] {
                            if (const auto self = weak.lock()) self->on_handshake(accepted, *socket, handshake);
                        });
                    });
    }

    void on_handshake(net::Accepted accepted, Descriptor& socket, const tls::Handshake& handshake) {
        --handshakes;
        if (listeners.empty() || (!handshake.stream && !handshake.plain)) return;
        accepted.descriptor = socket.release();
        accepted.tls = handshake.stream;
        serve(accepted);
    }

    void serve(const net::Accepted& accepted) {
        const bool refused = shared->connections.size() >= shared->options.connections_max;
        const auto connection = std::make_shared<Connection>(io, shared, accepted);
        auto task = connection->run(refused);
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
    std::size_t handshakes = 0;
    std::vector<std::unique_ptr<net::Listener>> listeners;
};

Server::Server(asio::io_context& io, Options options, Handler handler)
    : impl_(std::make_shared<Impl>(io, std::move(options), std::move(handler))) {}

Server::~Server() { stop(); }

Result<void> Server::listen(const std::string& address, std::uint16_t port) {
    const auto& options = impl_->shared->options;
    if (!impl_->tls && options.tls) impl_->tls = ZABD_TRY(tls::Endpoint::open(*options.tls));
    auto on_accept = [weak = impl_->weak_from_this()](const net::Accepted& accepted) {
        if (const auto self = weak.lock()) return self->handle_connection(accepted);
        ::close(accepted.descriptor);
    };
    auto listener = ZABD_TRY(net::Listener::open(impl_->io, address, port, kBacklog, std::move(on_accept)));
    impl_->listeners.push_back(std::move(listener));
    return {};
}

std::uint16_t Server::port() const { return impl_->listeners.empty() ? 0 : impl_->listeners.front()->port(); }

const tls::Endpoint* Server::tls() const { return impl_->tls.get(); }

void Server::stop() {
    impl_->listeners.clear();
    for (auto* connection : impl_->shared->connections) connection->close();
}

}  // namespace zabd::admin::http
