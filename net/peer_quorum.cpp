#include "net/peer_quorum.hpp"

#include "base/assert.hpp"
#include "net/peer_dial.hpp"
#include "net/peer_socket.hpp"
#include "net/standby_link.hpp"
#include "net/timer.hpp"

#include <boost/asio/io_context.hpp>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace zabd::net {

namespace asio = boost::asio;

struct PeerQuorum::Impl {
    class Link;

    Impl(asio::io_context& io_context, const PeerLinksOptions& quorum_options, KnownAddresses& known_addresses,
         PeerEvents& quorum_events, std::function<void()> ask_for_turn, std::function<void()> turn_now)
        : io(io_context),
          options(quorum_options),
          known(known_addresses),
          events(quorum_events),
          schedule_turn(std::move(ask_for_turn)),
          run_turn(std::move(turn_now)),
          retry_timer(io_context) {}

    void open(const Accepted& accepted, bool dialled);
    void attempt();
    void on_dialled(const DialOutcome& outcome);
    [[nodiscard]] Link* find(LinkId id) const;
    [[nodiscard]] std::size_t incoming_count() const;
    [[nodiscard]] std::size_t incoming_count_max() const { return options.peers.size() + options.incoming_max; }
    void turn();

    asio::io_context& io;
    const PeerLinksOptions& options;
    KnownAddresses& known;
    PeerEvents& events;
    const std::function<void()> schedule_turn;
    const std::function<void()> run_turn;
    std::map<LinkId, std::unique_ptr<Link>> links;
    std::uint64_t serial_last = 0;
    bool corked = false;

    PeerAddress leader;  // the leader to connect to
    LinkId link_to_leader = LinkId::kNone;
    int attempts = 0;
    std::unique_ptr<PeerDial> dialling;
    Timer retry_timer;
    std::map<ServerId, StandbyLink> standbys;
};

class PeerQuorum::Impl::Link final : public PeerSocketEvents {
public:
    Link(Impl& quorum, LinkId id, bool dialled, const Accepted& accepted)
        : quorum_(quorum),
          id_(id),
          dialled_(dialled),
          encrypted_(accepted.tls != nullptr),
          socket_(quorum.io, accepted, *this) {}

    void send(std::string_view bytes);
    void begin_stream(std::function<StreamPull(std::string& chunk)> pull, std::function<void()> done);
    void resume_stream();
    /// Sends chunks of the stream while few bytes are queued. If the stream has ended, returns the callback to call.
    std::function<void()> pump();
    void await_drained();
    void report_drained();
    void flush();
    void hold_input(bool held) { socket_.hold_input(held); }

    [[nodiscard]] bool dialled() const { return dialled_; }
    [[nodiscard]] bool encrypted() const { return encrypted_; }
    [[nodiscard]] std::size_t queued_bytes() const { return socket_.waiting_bytes() + after_stream_.size(); }
    /// pump() has something to do.
    [[nodiscard]] bool wants_turn() const {
        return socket_.open() && stream_ && !stream_->later && below_low_watermark();
    }

private:
    struct Stream {
        std::function<StreamPull(std::string& chunk)> pull;
        std::function<void()> done;
        bool later = false;
    };

    [[nodiscard]] bool below_low_watermark() const { return socket_.waiting_bytes() < quorum_.options.relieved_bytes; }
    [[nodiscard]] bool has_drained() const { return awaits_drained_ && !stream_ && below_low_watermark(); }
    [[nodiscard]] bool corked() const {
        return quorum_.corked && !stream_ && queued_bytes() < quorum_.options.corked_bytes_max;
    }
    std::function<void()> end_stream();

    void on_bytes(std::string_view bytes) override {
        auto& quorum = quorum_;
        quorum.events.on_peer_bytes(id_, bytes);  // may destroy this object
        quorum.run_turn();
    }
    void on_writable() override { quorum_.schedule_turn(); }
    void on_lost() override;

    Impl& quorum_;
    const LinkId id_;
    const bool dialled_;
    const bool encrypted_;
    PeerSocket socket_;
    std::optional<Stream> stream_;
    std::string after_stream_;  // sent since the stream began; goes out after it
    std::string chunk_;
    bool awaits_drained_ = false;
};

void PeerQuorum::Impl::Link::send(std::string_view bytes) {
    if (queued_bytes() > quorum_.options.outbox_bytes_max) return socket_.disconnect();
    if (stream_) {
        after_stream_.append(bytes);
    } else {
        socket_.send(bytes);
    }
    if (!corked()) quorum_.schedule_turn();
}

void PeerQuorum::Impl::Link::begin_stream(std::function<StreamPull(std::string& chunk)> pull,
                                          std::function<void()> done) {
    ZABD_ASSERT(!stream_);
    stream_ = Stream{.pull = std::move(pull), .done = std::move(done)};
    quorum_.schedule_turn();
}

void PeerQuorum::Impl::Link::resume_stream() {
    if (!stream_) return;
    stream_->later = false;
    quorum_.schedule_turn();
}

std::function<void()> PeerQuorum::Impl::Link::pump() {
    while (wants_turn()) {
        chunk_.clear();
        switch (stream_->pull(chunk_)) {
            case StreamPull::kChunk: socket_.send(chunk_); break;
            case StreamPull::kLater: stream_->later = true; break;
            case StreamPull::kEnd: return end_stream();
            case StreamPull::kBroken:
                stream_.reset();
                socket_.disconnect();
                break;
        }
    }
    return {};
}

std::function<void()> PeerQuorum::Impl::Link::end_stream() {
    auto done = std::move(stream_->done);
    stream_.reset();
    socket_.send(std::exchange(after_stream_, {}));
    std::string().swap(chunk_);
    return done;
}

void PeerQuorum::Impl::Link::await_drained() {
    awaits_drained_ = true;
    quorum_.schedule_turn();
}

void PeerQuorum::Impl::Link::report_drained() {
    if (!has_drained()) return;
    awaits_drained_ = false;
    quorum_.events.on_peer_drained(id_);
}

void PeerQuorum::Impl::Link::flush() {
    if (!corked()) socket_.flush();
    if (has_drained() || wants_turn()) quorum_.schedule_turn();
}

void PeerQuorum::Impl::Link::on_lost() {
    auto& quorum = quorum_;
    const auto id = id_;
    quorum.links.erase(id);  // destroys this object
    quorum.schedule_turn();
    quorum.events.on_peer_closed(id);
}

void PeerQuorum::Impl::open(const Accepted& accepted, bool dialled) {
    const LinkId id{++serial_last};
    links.emplace(id, std::make_unique<Link>(*this, id, dialled, accepted));
    if (dialled) link_to_leader = id;
    schedule_turn();
    events.on_peer_opened(id, dialled);
}

void PeerQuorum::Impl::attempt() {
    dialling = std::make_unique<PeerDial>(io, known, leader.quorum, options.leader_dial_timeout, options.tls,
                                          [this](const DialOutcome& outcome) { on_dialled(outcome); });
    if (options.sasl.login != nullptr) dialling->log_in(options, {});
}

void PeerQuorum::Impl::on_dialled(const DialOutcome& outcome) {
    dialling.reset();
    if (outcome.socket.descriptor >= 0) return open(outcome.socket, true);
    if (outcome.refused && ++attempts < options.leader_attempts) {
        return retry_timer.start(options.leader_retry_pause, [this] { attempt(); });
    }
    schedule_turn();
    events.on_peer_warning(unreachable(leader.server, outcome));
    events.on_peer_unreachable();
}

PeerQuorum::Impl::Link* PeerQuorum::Impl::find(LinkId id) const {
    const auto found = links.find(id);
    return found == links.end() ? nullptr : found->second.get();
}

std::size_t PeerQuorum::Impl::incoming_count() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(links, [](const auto& entry) { return !entry.second->dialled(); }));
}

void PeerQuorum::Impl::turn() {
    std::vector<LinkId> ids;  // copied because each call below may close links
    ids.reserve(links.size());
    for (const auto& [id, link] : links) ids.push_back(id);
    for (const auto id : ids) {
        const auto link = find(id);
        if (const auto done = link != nullptr ? link->pump() : nullptr) done();
    }
    for (const auto id : ids) {
        if (const auto link = find(id)) link->report_drained();
    }
}

PeerQuorum::PeerQuorum(asio::io_context& io, const PeerLinksOptions& options, KnownAddresses& known, PeerEvents& events,
                       std::function<void()> schedule_turn, std::function<void()> run_turn)
    : impl_(std::make_unique<Impl>(io, options, known, events, std::move(schedule_turn), std::move(run_turn))) {}

PeerQuorum::~PeerQuorum() = default;

void PeerQuorum::accept(const Accepted& accepted) {
    if (impl_->incoming_count() < impl_->incoming_count_max()) return impl_->open(accepted, false);
    ::close(accepted.descriptor);
}

void PeerQuorum::dial(ServerId leader) {
    const auto& peers = impl_->options.peers;
    const auto found = std::ranges::find(peers, leader, &PeerAddress::server);
    if (found == peers.end()) {  // it has just left the configuration
        impl_->dialling.reset();
        return impl_->retry_timer.start({}, [&impl = *impl_] {
            impl.schedule_turn();
            impl.events.on_peer_unreachable();
        });
    }
    impl_->retry_timer.stop();
    impl_->leader = *found;
    impl_->link_to_leader = LinkId::kNone;
    impl_->attempts = 0;
    if (!impl_->standbys.contains(leader)) return impl_->attempt();
    impl_->dialling.reset();
    impl_->retry_timer.start({}, [&impl = *impl_] {  // no event may come from within this call
        if (const auto socket = impl.standbys.at(impl.leader.server).take(impl.leader)) return impl.open(*socket, true);
        impl.attempt();
    });
}

void PeerQuorum::keep_standby(ServerId server) {
    const auto& peers = impl_->options.peers;
    if (const auto found = std::ranges::find(peers, server, &PeerAddress::server); found != peers.end())
        impl_->standbys.try_emplace(server, impl_->io, impl_->options, impl_->known).first->second.keep(*found);
}

const PeerAddress* PeerQuorum::leader() const {
    return impl_->find(impl_->link_to_leader) != nullptr ? &impl_->leader : nullptr;
}

void PeerQuorum::send(LinkId id, std::string_view bytes) {
    if (const auto link = impl_->find(id)) link->send(bytes);
}

bool PeerQuorum::encrypted(LinkId id) const {
    const auto link = impl_->find(id);
    return link != nullptr && link->encrypted();
}

void PeerQuorum::close(LinkId id) { impl_->links.erase(id); }

void PeerQuorum::hold_input(LinkId id, bool held) {
    if (const auto link = impl_->find(id)) link->hold_input(held);
}

void PeerQuorum::send_stream(LinkId id, std::function<StreamPull(std::string& chunk)> pull,
                             std::function<void()> done) {
    if (const auto link = impl_->find(id)) link->begin_stream(std::move(pull), std::move(done));
}

void PeerQuorum::await_drained(LinkId id) {
    if (const auto link = impl_->find(id)) link->await_drained();
}

void PeerQuorum::resume_stream(LinkId id) {
    if (const auto link = impl_->find(id)) link->resume_stream();
}

void PeerQuorum::turn() { impl_->turn(); }

void PeerQuorum::set_corked(bool corked) { impl_->corked = corked; }

void PeerQuorum::flush() {
    for (const auto& [id, link] : impl_->links) link->flush();
}

}  // namespace zabd::net
