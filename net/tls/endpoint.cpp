#include "net/tls/endpoint.hpp"

#include "base/assert.hpp"
#include "base/system/background_call.hpp"
#include "base/text.hpp"
#include "net/tls/context.hpp"
#include "net/tls/first_byte.hpp"
#include "net/tls/handshake_queue.hpp"
#include "net/tls/identity.hpp"
#include "net/tls/stored_lists.hpp"
#include "net/tls/stream.hpp"
#include "net/tls/ticket_keys.hpp"
#include "net/tls/verified_peer.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace zabd::tls {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::system_clock;

constexpr std::chrono::days kWarnEvery{1};
constexpr std::chrono::milliseconds kReloadPoll{10};

struct Reloaded {
    std::string fingerprint;
    Result<std::shared_ptr<const Context>> context{};  // nullptr: the files have not changed
};

/// A certificate that is in use already is no obstacle: the CRL that revokes it must come into force.
Result<void> check_new_certificates(const Context& next, const Context& current, const IsRevoked& is_revoked) {
    for (std::size_t i = 0; i < next.own().size(); ++i) {
        const auto& own = next.own()[i];
        if (std::ranges::count(current.own(), own) != 0) continue;
        if (next.lists_own(i) || (is_revoked && is_revoked(own))) {
            return failure(ErrorKind::kBadConfig, next.options().key_store.location.string() + ": the certificate " +
                                                      own.subject + " is revoked. Issue one with a new key");
        }
    }
    return {};
}

Result<std::shared_ptr<const Context>> reload(const EndpointOptions& options, const std::shared_ptr<TicketKeys>& keys,
                                              const Purpose& purpose, const Context& current) {
    auto next = ZABD_TRY(Context::open_for_server(options.tls, {.keys = keys}, options.peer_is_revoked));
    if (const auto flaw = new_flaw(self_test(current, purpose), self_test(*next, purpose)))
        return failure(ErrorKind::kBadConfig, flaw->text);
    ZABD_TRY(check_new_certificates(*next, current, options.own_is_revoked));
    return next;
}

std::string expiry_text(std::chrono::seconds left) {
    if (left.count() <= 0) return " has expired";
    return " expires in " + std::to_string(std::chrono::duration_cast<std::chrono::hours>(left).count()) + " hours";
}

/// A thread with an event loop.
class LoopThread {
public:
    explicit LoopThread(int niceness)
        : thread_([this, niceness] {
              if (niceness != 0)
                  ::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), niceness);  // of this thread alone
              io_.run();
          }) {}
    LoopThread(const LoopThread&) = delete;
    LoopThread& operator=(const LoopThread&) = delete;
    ~LoopThread() { stop(); }
    void stop() {
        io_.stop();
        if (thread_.joinable()) thread_.join();
    }
    asio::io_context& io() { return io_; }
    HandshakeQueue& queue() { return queue_; }

private:
    asio::io_context io_{1};
    HandshakeQueue queue_{io_};
    asio::executor_work_guard<asio::io_context::executor_type> work_ = asio::make_work_guard(io_);
    std::thread thread_;
};

/// Drives one handshake on an event loop, with a timeout.
class AsyncHandshake : public std::enable_shared_from_this<AsyncHandshake> {
public:
    /// `socket` is a duplicate that this object closes. `original` is for the stream.
    AsyncHandshake(boost::asio::io_context& io, HandshakeQueue& queue, int socket, int original, Endpoint::OnDone done);

    /// As the client, `options` has the server's host.
    void begin(std::shared_ptr<const Context> context, Stream::Side side, const HandshakeOptions& options);

private:
    void await_hello(bool plain_too);
    void advance();
    void finish(Handshake handshake);

    boost::asio::posix::stream_descriptor socket_;
    boost::asio::steady_timer timer_;
    HandshakeQueue& queue_;
    HandshakeQueue::Ticket ticket_ = 0;
    const int original_;
    std::shared_ptr<Stream> stream_;
    Endpoint::OnDone done_;
};

AsyncHandshake::AsyncHandshake(asio::io_context& io, HandshakeQueue& queue, int socket, int original,
                               Endpoint::OnDone done)
    : socket_(io, socket), timer_(io), queue_(queue), original_(original), done_(std::move(done)) {}

void AsyncHandshake::begin(std::shared_ptr<const Context> context, Stream::Side side, const HandshakeOptions& options) {
    stream_ = std::make_shared<Stream>(std::move(context), socket_.native_handle(), side, options.hosts);
    timer_.expires_after(options.timeout);
    timer_.async_wait([self = shared_from_this()](const error_code& error) {
        if (!error) self->finish({.error = "the TLS handshake timed out"});
    });
    side == Stream::Side::kServer ? await_hello(options.plain_too) : advance();
}

/// Waits for the first byte, so that a silent client occupies no slot of the queue.
void AsyncHandshake::await_hello(bool plain_too) {
    socket_.async_wait(asio::posix::descriptor_base::wait_read,
                       [self = shared_from_this(), plain_too](const error_code& error) {
                           if (error || !self->done_) return;
                           if (plain_too && first_byte(self->socket_.native_handle()) == FirstByte::kOther)
                               return self->finish({.plain = true});
                           self->ticket_ = self->queue_.enter([self] { self->advance(); });
                       });
}

void AsyncHandshake::advance() {
    using enum Stream::Progress;
    if (!done_) return;
    const auto progress = stream_->handshake();
    if (progress == kFailed)
        return finish({.error = stream_->failure(), .refused_certificate = stream_->refused_certificate()});
    if (progress == kDone) {
        stream_->use_descriptor(original_);
        return finish({.stream = std::move(stream_)});
    }
    socket_.async_wait(
        progress == kWantsRead ? asio::posix::descriptor_base::wait_read : asio::posix::descriptor_base::wait_write,
        [self = shared_from_this()](const error_code& error) {
            if (!error) self->advance();
        });
}

void AsyncHandshake::finish(Handshake handshake) {
    auto done = std::exchange(done_, {});
    if (!done) return;
    error_code ignored;
    timer_.cancel();
    queue_.leave(ticket_);
    socket_.close(ignored);
    done(std::move(handshake));
}

}  // namespace

class Endpoint::Impl {
public:
    Impl(EndpointOptions options, std::shared_ptr<TicketKeys> keys, std::shared_ptr<const Context> context,
         std::string fingerprint)
        : options_(std::move(options)),
          ticket_keys_(std::move(keys)),
          context_(std::move(context)),
          fingerprint_(std::move(fingerprint)) {
        for (unsigned i = 0; i < options_.threads; ++i) workers_.emplace_back(options_.niceness);
        next_ = workers_.begin();
        reload_timer_.emplace(workers_.front().io());
        review_timer_.emplace(workers_.front().io());
        asio::post(workers_.front().io(), [this] {
            schedule_reload();
            if (options_.peer_is_revoked && options_.reviews_peers) schedule_review();
        });
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    ~Impl() {
        for (auto& worker : workers_) worker.stop();  // before the members that they use are destroyed
    }

    void start(int socket, Stream::Side side, HandshakeOptions options, OnDone done) {
        const int duplicate = ::fcntl(socket, F_DUPFD_CLOEXEC, 0);
        const std::lock_guard lock(mutex_);
        auto& io = next_->io();
        auto& queue = next_->queue();
        if (++next_ == workers_.end()) next_ = workers_.begin();
        if (duplicate < 0) {
            return asio::post(io, [done = std::move(done)] { done({.error = "no file descriptor is left"}); });
        }
        auto counted = [this, done = std::move(done)](Handshake handshake) {
            if (handshake.stream) ++(handshake.stream->resumed() ? handshakes_resumed_ : handshakes_full_);
            if (handshake.stream && handshake.stream->peer()) watch(handshake.stream->peer());
            done(std::move(handshake));
        };
        auto handshaking = std::make_shared<AsyncHandshake>(io, queue, duplicate, socket, std::move(counted));
        asio::post(io, [handshaking = std::move(handshaking), context = context_, side, options = std::move(options)] {
            handshaking->begin(context, side, options);
        });
    }

    [[nodiscard]] Status status() const {
        const std::lock_guard lock(mutex_);
        return {context_->expires(), context_->own(), context_->lists().expiries(), refuses_files_};
    }

    [[nodiscard]] HandshakeCounts counts() const { return {handshakes_full_, handshakes_resumed_}; }
    [[nodiscard]] TicketKeys* ticket_keys() const { return ticket_keys_.get(); }

    void set_purpose(Purpose purpose) {
        asio::post(workers_.front().io(), [this, purpose = std::move(purpose)] { purpose_ = purpose; });
    }

private:
    /// The handshake may have begun before the last reload, whose review has missed this peer.
    void watch(const std::shared_ptr<VerifiedPeer>& peer) {
        std::unique_lock lock(mutex_);
        peers_.push_back(peer);
        const auto context = context_;
        lock.unlock();
        if (context->lists().find_revoked(peer->chain()) != nullptr) peer->shut_out();
    }

    void forget_closed_peers() {
        const std::lock_guard lock(mutex_);
        std::erase_if(peers_, [](const auto& peer) { return peer.expired(); });
    }

    void shut_out_if(const std::function<bool(const VerifiedPeer&)>& is_revoked) {
        std::unique_lock lock(mutex_);
        const auto peers = peers_;
        lock.unlock();
        std::map<std::string, std::size_t> connections;  // by subject
        for (const auto& weak : peers) {
            const auto peer = weak.lock();
            if (!peer || peer->is_shut_out() || !is_revoked(*peer)) continue;
            peer->shut_out();
            ++connections[peer->facts().subject];
        }
        for (const auto& [subject, count] : connections)
            options_.on_warning("closed the connections of the revoked certificate " + printable(subject) +
                                ": connections=" + std::to_string(count));
    }

    void schedule_review() {
        review_timer_->expires_after(kReviewInterval);
        review_timer_->async_wait([this](const error_code& error) {
            if (error) return;
            shut_out_if([this](const auto& peer) { return options_.peer_is_revoked(peer.facts()); });
            schedule_review();
        });
    }

    void schedule_reload() {
        warn_of_expiry();
        warn_of_list_expiry();
        forget_closed_peers();
        if (ticket_keys_) ticket_keys_->rotate();
        reload_timer_->expires_after(options_.reload_interval);
        reload_timer_->async_wait([this](const error_code& error) {
            if (error) return;
            if (options_.tls.reloads && !reload_) begin_reload();
            await_reload();
        });
    }

    /// Handshakes go on meanwhile, even if the disk of the files hangs.
    void begin_reload() {
        reload_.emplace([options = options_, keys = ticket_keys_, purpose = purpose_, current = context_,
                         fingerprint = fingerprint_] {
            Reloaded next{.fingerprint = fingerprint_of_files(options.tls)};
            if (next.fingerprint != fingerprint) next.context = reload(options, keys, purpose, *current);
            return next;
        });
    }

    void await_reload() {
        if (reload_ && reload_->done()) use(std::exchange(reload_, std::nullopt)->result());
        if (!reload_ || reload_->age() > options_.reload_interval) return schedule_reload();
        reload_timer_->expires_after(kReloadPoll);
        reload_timer_->async_wait([this](const error_code& error) {
            if (!error) await_reload();
        });
    }

    void use(const Reloaded& reloaded) {
        const auto& [fingerprint, context] = reloaded;
        refuses_files_ = !context;
        if (fingerprint == fingerprint_) return;
        if (!context) {  // the files may be half written or not valid yet: retry, but warn only once
            if (std::exchange(fingerprint_refused_, fingerprint) != fingerprint)
                options_.on_warning("new certificates are not used: " + context.error().where);
            return;
        }
        fingerprint_ = fingerprint;
        warned_ = warned_of_lists_ = {};
        {
            const std::lock_guard lock(mutex_);
            context_ = *context;
        }
        shut_out_if([this](const auto& peer) { return context_->lists().find_revoked(peer.chain()) != nullptr; });
    }

    void warn_of_expiry() {
        const auto now = std::chrono::time_point_cast<std::chrono::seconds>(system_clock::now());
        const auto [end, authority] = context_->chain_expiry();
        if (end - now > kExpiryNotice || now - warned_ < kWarnEvery) return;
        warned_ = now;
        options_.on_warning(options_.tls.key_store.location.string() + ": the certificate" +
                            (authority.empty() ? "" : " of its CA " + authority) + expiry_text(end - now));
    }

    void warn_of_list_expiry() {
        const auto now = std::chrono::time_point_cast<std::chrono::seconds>(system_clock::now());
        if (now - warned_of_lists_ < kWarnEvery) return;
        for (const auto& list : context_->lists().expiries()) {
            if (now < list.announced_from) continue;
            warned_of_lists_ = now;
            options_.on_warning(options_.tls.trust_store.location.string() + ": the CRL of " + list.issuer +
                                expiry_text(list.time - now));
        }
    }

    const EndpointOptions options_;
    const std::shared_ptr<TicketKeys> ticket_keys_;
    std::atomic<std::uint64_t> handshakes_full_ = 0;
    std::atomic<std::uint64_t> handshakes_resumed_ = 0;
    std::atomic<bool> refuses_files_ = false;
    mutable std::mutex mutex_;                        // guards peers_, context_ and next_
    std::vector<std::weak_ptr<VerifiedPeer>> peers_;  // of open connections, and of those closed since the last poll
    // For new connections; only the first worker writes it, and so may read it without the lock.
    std::shared_ptr<const Context> context_;
    // Only for the first worker:
    Purpose purpose_;
    std::string fingerprint_;
    std::string fingerprint_refused_;
    std::optional<BackgroundCall<Reloaded>> reload_;
    std::chrono::sys_seconds warned_{};
    std::chrono::sys_seconds warned_of_lists_{};

    std::list<LoopThread> workers_;
    std::list<LoopThread>::iterator next_;
    std::optional<asio::steady_timer> reload_timer_;
    std::optional<asio::steady_timer> review_timer_;
};

Result<void> check(const Options& options) {
    const auto context = Context::open_for_server(options);
    return context ? Result<void>{} : std::unexpected(context.error());
}

std::vector<std::string> untrusted_authorities(const Options& options) {
    const auto context = Context::open(options);
    return context ? (*context)->untrusted() : std::vector<std::string>();
}

Endpoint::Endpoint(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Endpoint::~Endpoint() = default;

Result<std::unique_ptr<Endpoint>> Endpoint::open(EndpointOptions options) {
    ZABD_ASSERT(options.threads > 0);
    auto fingerprint = fingerprint_of_files(options.tls);
    auto keys = options.ticket_lifetime.count() == 0 ? nullptr : std::make_shared<TicketKeys>(options.ticket_lifetime);
    auto context = ZABD_TRY(Context::open_for_server(options.tls, {.keys = keys}, options.peer_is_revoked));
    return std::unique_ptr<Endpoint>(new Endpoint(
        std::make_unique<Impl>(std::move(options), std::move(keys), std::move(context), std::move(fingerprint))));
}

void Endpoint::accept(int socket, HandshakeOptions options, OnDone done) {
    impl_->start(socket, Stream::Side::kServer, std::move(options), std::move(done));
}

void Endpoint::connect(int socket, const std::string& host, std::chrono::milliseconds timeout, OnDone done) {
    impl_->start(socket, Stream::Side::kClient, {.timeout = timeout, .hosts = {host}}, std::move(done));
}

void Endpoint::set_purpose(Purpose purpose) { impl_->set_purpose(std::move(purpose)); }

Status Endpoint::status() const { return impl_->status(); }

HandshakeCounts Endpoint::counts() const { return impl_->counts(); }

TicketKeys* Endpoint::ticket_keys() const { return impl_->ticket_keys(); }

}  // namespace zabd::tls
