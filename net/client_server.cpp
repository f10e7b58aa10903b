#include "net/client_server.hpp"

#include "base/assert.hpp"
#include "base/prefetch.hpp"
#include "net/client_connection.hpp"

#include <boost/asio/post.hpp>
#include <sys/epoll.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

namespace zabd::net {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::milliseconds;

constexpr milliseconds kSweepMin{5};
constexpr milliseconds kSweepMax{250};

// A connection id consists of a serial number, from 1, and the index in `slots`.
constexpr unsigned kSlotBits = 24;
constexpr std::size_t kSlotsMax = std::size_t{1} << kSlotBits;
std::size_t slot_of(ConnectionId id) { return static_cast<std::uint64_t>(id) & (kSlotsMax - 1); }
ConnectionId id_of(std::uint64_t serial, std::size_t slot) { return ConnectionId{serial << kSlotBits | slot}; }

ConnectionLimiter::Limits limits_of(const ServerOptions& options) {
    return {.per_address_max = options.connections_per_address_max,
            .total_max = options.connections_max == 0 ? kSlotsMax : std::min(options.connections_max, kSlotsMax),
            .descriptors_max = options.descriptors_max,
            .spare = options.spare_descriptors};
}

milliseconds sweep_interval(const ServerOptions& options) {
    const auto shortest = std::min({options.first_frame_timeout, options.frame_timeout, options.write_grace / 5,
                                    options.close_timeout, options.linger_timeout});
    return std::clamp(shortest / 4, kSweepMin, kSweepMax);
}

}  // namespace

Connections::Connections(asio::io_context& io_context, const ServerOptions& server_options,
                         ConnectionEvents& server_events)
    : io(io_context),
      options(server_options),
      events(server_events),
      limiter(limits_of(server_options)),
      epoll(io_context, ::epoll_create1(EPOLL_CLOEXEC)),
      scheduler(io_context, server_options, server_events, epoll.native_handle(),
                [this](const SocketEvents& found) {
                    on_events(found);
                    end_turn();
                }),
      sweep_timer(io_context),
      sweep_period(sweep_interval(server_options)) {}

void Connections::accept(const Accepted& accepted, bool secure) {
    if (!accepting || !limiter.try_admit(accepted.address)) {
        ::close(accepted.descriptor);
        ++counts.rejected;
        using enum Refusal::Reason;
        if (accepting)
            events.on_refused({.reason = limiter.full() ? kFull : kAddressFull, .address = accepted.address});
        return;
    }
    const auto connection = add(accepted);
    events.on_open(connection->id(), accepted.address, accepted.port);
    if (secure) return connection->begin_tls();
    connection->start();
}

std::shared_ptr<Connection> Connections::add(const Accepted& accepted) {
    if (!sweeping) now = ConnectionClock::now();
    if (slots_free.empty()) {
        slots_free.push_back(slots.size());
        slots.emplace_back();
    }
    const auto slot = slots_free.back();
    slots_free.pop_back();
    const auto id = id_of(++serial_last, slot);
    slots[slot] = std::make_shared<Connection>(*this, id, accepted);
    ++open_count;
    schedule_turn();
    start_sweeping();
    return slots[slot];
}

Connection* Connections::find(ConnectionId id) const {
    const auto slot = slot_of(id);
    if (slot >= slots.size() || !slots[slot] || slots[slot]->id() != id || slots[slot]->is_retired()) return nullptr;
    return slots[slot].get();
}

void Connections::wait_for_sockets() {
    if (std::exchange(awaits_sockets, true)) return;
    epoll.async_wait(asio::posix::descriptor_base::wait_read, [self = shared_from_this()](const error_code& error) {
        if (error || self->abandoned) return;
        self->awaits_sockets = false;
        self->polled.fetch(self->epoll.native_handle());
        self->on_events(self->polled);
        self->turn();
    });
}

void Connections::on_events(const SocketEvents& found) {
    in_turn = true;
    for (const auto& event : found.all())
        if (const auto& connection = slots[slot_of(ConnectionId{event.data.u64})]) prefetch_all(*connection);
    for (const auto& event : found.all()) {
        const ConnectionId id{event.data.u64};
        if (const auto& connection = slots[slot_of(id)]; connection && connection->id() == id)
            connection->on_ready(event.events);
    }
}

void Connections::enqueue(Direction direction, std::shared_ptr<Connection> connection) {
    scheduler.enqueue(direction, std::move(connection));
    if (corked && direction == Direction::kWrite) return;
    if (!in_turn && !scheduler.has_batches_in_flight()) schedule_turn();
}

void Connections::schedule_turn() {
    if (std::exchange(turn_scheduled, true)) return;
    asio::post(io, [self = shared_from_this()] {
        self->turn_scheduled = false;
        if (!self->abandoned) self->turn();
    });
}

void Connections::turn() {
    in_turn = true;
    offload();
    scheduler.read_inline();
    end_turn();
}

void Connections::end_turn() {
    report_output();
    for (const auto id : std::exchange(retired, {})) events.on_closed(id);
    events.on_turn_end();
    grant_reservations();
    flush();
    in_turn = false;
    if (scheduler.has_batches_in_flight()) return;  // each batch brings new epoll events when it returns
    if (scheduler.has_readers()) schedule_turn();
    wait_for_sockets();
    if (done && limiter.total() == 0 && retired.empty()) std::exchange(done, {})();
}

/// A paused or stopping server offloads nothing more, so that all sockets return from the I/O threads.
void Connections::offload() {
    if (accepting) scheduler.offload();
}

void Connections::flush() {
    corked = false;
    offload();
    scheduler.write_inline();
    close_largest_above_total();
    if (buffers_full != wants_buffers_full()) schedule_turn();
}

void Connections::close_largest_above_total() {
    while (queued_total > options.write_bytes_total_max) {
        const auto connections = all();
        std::size_t blocked = 0;
        for (const auto& connection : connections) blocked += connection->blocked_bytes();
        if (blocked <= options.write_bytes_total_max) break;
        const auto largest = std::ranges::max(connections, {}, &Connection::blocked_bytes);
        if (blocked - largest->blocked_bytes() <= options.write_bytes_total_max / 2) break;
        largest->close_slow_consumer();
    }
}

void Connections::grant_reservations() {
    while (frame_budget.has_waiters()) {
        const auto reservation = frame_budget.grant(events.frame_bytes_held());
        if (!reservation) return;
        auto* connection = find(reservation->connection);
        connection ? connection->on_frame_reserved(reservation->bytes) : frame_budget.release(reservation->bytes);
    }
}

void Connections::report_output() {
    for (const auto& [reason, address, bytes] : std::exchange(refused, {}))
        events.on_refused({.reason = reason, .address = address, .frame_bytes = bytes});
    for (const auto& [id, bytes] : std::exchange(sent, {})) events.on_sent(id, bytes);
    if (const bool full = wants_buffers_full(); std::exchange(buffers_full, full) != full) events.on_buffers_full(full);
}

void Connections::retire(ConnectionId id) {
    --open_count;
    retired.push_back(id);
    schedule_turn();
}

void Connections::forget(const Connection& connection) {
    limiter.release(connection.address());
    slots[slots_free.emplace_back(slot_of(connection.id()))].reset();
    if (done) schedule_turn();
}

void Connections::start_sweeping() {
    if (std::exchange(sweeping, true)) return;
    sweep_timer.expires_after(sweep_period);
    sweep_timer.async_wait([self = shared_from_this()](const error_code& error) {
        if (error || self->abandoned) return;
        self->sweeping = false;
        self->sweep();
    });
}

void Connections::sweep() {
    now = ConnectionClock::now();
    for (const auto& connection : all()) connection->close_if_overdue();
    socket_buffers.measure();
    grant_reservations();
    if (limiter.total() != 0) start_sweeping();
}

std::vector<std::shared_ptr<Connection>> Connections::all() const {
    std::vector<std::shared_ptr<Connection>> connections;
    std::copy_if(slots.begin(), slots.end(), std::back_inserter(connections), [](auto& slot) { return !!slot; });
    return connections;
}

void Connections::shut_down(std::function<void()> when_done) {
    listener.reset();
    secure_listener.reset();
    done = std::move(when_done);
    for (const auto& connection : all()) connection->close_soon();
    schedule_turn();
}

void Connections::abandon() {
    abandoned = true;
    scheduler.stop();
    listener.reset();
    secure_listener.reset();
    sweep_timer.cancel();
    epoll.cancel();
    for (const auto& connection : all()) connection->abandon();
}

ClientServer::ClientServer(asio::io_context& io, const ServerOptions& options, ConnectionEvents& events)
    : connections_(std::make_shared<Connections>(io, options, events)) {
    connections_->wait_for_sockets();
}

ClientServer::~ClientServer() { connections_->abandon(); }

Result<void> ClientServer::listen(const std::string& address, std::uint16_t port) {
    return replace_listener(address, port, false);
}

Result<void> ClientServer::listen_secure(const std::string& address, std::uint16_t port) {
    ZABD_ASSERT(connections_->options.tls != nullptr);
    return replace_listener(address, port, true);
}

Result<void> ClientServer::replace_listener(const std::string& address, std::uint16_t port, bool secure) {
    auto& current = secure ? connections_->secure_listener : connections_->listener;
    if (current && current->port() == port) {  // the old listener must be closed first
        ZABD_TRY(open_listener(address, 0, secure));
        current.reset();
    }
    current = ZABD_TRY(open_listener(address, port, secure));
    return {};
}

void ClientServer::close_plain_port() {
    connections_->listener.reset();
    for (const auto& connection : connections_->all())
        if (connection->is_plain_tcp()) connection->begin_close();
}

void ClientServer::close_secure_port() { connections_->secure_listener.reset(); }

Result<std::unique_ptr<Listener>> ClientServer::open_listener(const std::string& address, std::uint16_t port,
                                                              bool secure) {
    const auto& options = connections_->options;
    const auto open = options.waits_for_name ? Listener::open_when_resolved : Listener::open;
    return open(connections_->io, address, port, options.backlog, on_accept(secure));
}

Listener::OnAccept ClientServer::on_accept(bool secure) {
    return [this, secure](const Accepted& accepted) { connections_->accept(accepted, secure); };
}

std::uint16_t ClientServer::port() const {
    const auto& listener = connections_->listener ? connections_->listener : connections_->secure_listener;
    return listener ? listener->port() : 0;
}

bool ClientServer::listens() const {
    const auto waits = [](const auto& listener) { return listener && !listener->listens(); };
    return !waits(connections_->listener) && !waits(connections_->secure_listener);
}

std::string ClientServer::listen_error() const {
    for (const auto* listener : {connections_->listener.get(), connections_->secure_listener.get()})
        if (listener != nullptr && !listener->listen_error().where.empty()) return listener->listen_error().where;
    return {};
}

void ClientServer::send(ConnectionId id, std::string_view bytes) {
    if (const auto connection = connections_->find(id)) connection->append(bytes);
}

void ClientServer::await_sent(ConnectionId id) {
    if (const auto connection = connections_->find(id)) connection->await_sent();
}

void ClientServer::close_after_send(ConnectionId id) {
    if (const auto connection = connections_->find(id)) connection->begin_close();
}

void ClientServer::set_reading(ConnectionId id, bool reading) {
    if (const auto connection = connections_->find(id)) connection->set_reading(reading);
}

void ClientServer::limit_buffers(const BufferLimits& limits) {
    connections_->read_bytes_each = limits.read_each;
    connections_->frame_budget.resize(limits.read_total);
    connections_->options.write_bytes_total_max = limits.write_total;
    connections_->socket_buffers.set_budget(limits.kernel_total);
}

void ClientServer::freeze_clients(std::optional<std::size_t> allowed) { connections_->limiter.freeze_clients(allowed); }

/// A reply may free the memory for a waiting frame, which only a turn grants.
void ClientServer::cork() { connections_->corked = !connections_->frame_budget.has_waiters(); }

void ClientServer::flush() { connections_->flush(); }

void ClientServer::stop_accepting() {
    connections_->accepting = false;
    connections_->listener.reset();
    connections_->secure_listener.reset();
}

ListeningSockets ClientServer::pause() {
    auto listening = connections_->listener ? connections_->listener->duplicate() : no_port();
    if (!listening.empty()) stop_accepting();
    return listening;
}

bool ClientServer::has_io_in_flight() const { return connections_->scheduler.has_batches_in_flight(); }

void ClientServer::hold() { connections_->accepting = connections_->writing = false; }

void ClientServer::resume(ListeningSockets listening) {
    connections_->accepting = connections_->writing = true;
    if (!listening.empty() && local_end_of(listening.front()).port != 0)
        connections_->listener =
            Listener::adopt(connections_->io, std::move(listening), connections_->options.backlog, on_accept(false));
    for (const auto& connection : connections_->all()) connection->request_io();
}

std::vector<ConnectionId> ClientServer::connections() const {
    std::vector<ConnectionId> ids;
    for (const auto& connection : connections_->slots)
        if (connection && !connection->is_retired()) ids.push_back(connection->id());
    return ids;
}

std::optional<ConnectionImage> ClientServer::release_image(ConnectionId id) {
    const auto connection = connections_->find(id);
    return connection == nullptr ? std::nullopt : connection->release_image();
}

ConnectionId ClientServer::adopt(ConnectionImage image, const std::string& address) {
    connections_->limiter.force_admit(address);
    const auto connection =
        connections_->add({.descriptor = image.socket.release(), .ipv6 = image.ipv6, .address = address, .port = 0});
    connection->restore(image);
    return connection->id();
}

bool ClientServer::accepts() const { return connections_->accepting; }

void ClientServer::shut_down(std::function<void()> done) { connections_->shut_down(std::move(done)); }

bool ClientServer::is_open(ConnectionId id) const {
    const auto connection = connections_->find(id);
    return connection != nullptr && connection->is_open();
}

std::size_t ClientServer::queued_bytes(ConnectionId id) const {
    const auto connection = connections_->find(id);
    return connection == nullptr ? 0 : connection->queued_bytes();
}

std::size_t ClientServer::queued_bytes_total() const { return connections_->queued_total; }
std::size_t ClientServer::queued_bytes_max() const { return connections_->options.write_bytes_total_max; }

bool ClientServer::uses_io_uring() const { return connections_->scheduler.backend() == SocketBatch::Backend::kIoUring; }

std::size_t ClientServer::connection_count() const { return connections_->open_count; }

ConnectionStats ClientServer::stats() const {
    auto stats = connections_->counts;
    stats.handshakes = connections_->limiter.handshakes();
    stats.transfers_offloaded = connections_->scheduler.transfers_offloaded();
    stats.io_threads = connections_->options.io_threads;
    stats.kernel_bytes = connections_->socket_buffers.measured_bytes();
    stats.full = connections_->limiter.full();
    stats.memory_full = connections_->limiter.clients_full();
    return stats;
}

}  // namespace zabd::net
