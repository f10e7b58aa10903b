#include "net/tls/endpoint.hpp"

#include "base/assert.hpp"
#include "base/system/background_call.hpp"
#include "net/tls/context.hpp"
#include "net/tls/first_byte.hpp"
#include "net/tls/handshake_queue.hpp"
#include "net/tls/identity.hpp"
#include "net/tls/stream.hpp"
#include "net/tls/ticket_keys.hpp"

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace zabd::tls {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;
using std::chrono::system_clock;

constexpr std::chrono::days kExpiresSoon{14};
constexpr std::chrono::days kWarnEvery{1};
constexpr std::chrono::milliseconds kReloadPoll{10};

struct Reloaded {
    std::string fingerprint;
    Result<std::shared_ptr<const Context>> context{};  // nullptr: the files have not changed
};

Reloaded reload_if_changed(const Options& options, const std::shared_ptr<TicketKeys>& keys, const Purpose& purpose,
                           const Reloaded& current) {
    Reloaded next{.fingerprint = fingerprint_of_files(options)};
    if (next.fingerprint == current.fingerprint) return next;
    next.context = Context::open(options, {.keys = keys});
    if (!next.context) return next;
    if (const auto flaw = new_flaw(self_test(**current.context, purpose), self_test(**next.context, purpose)))
        next.context = failure(ErrorKind::kBadConfig, flaw->text);
    return next;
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
        asio::post(workers_.front().io(), [this] { schedule_reload(); });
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
            done(std::move(handshake));
        };
        auto handshaking = std::make_shared<AsyncHandshake>(io, queue, duplicate, socket, std::move(counted));
        asio::post(io, [handshaking = std::move(handshaking), context = context_, side, options = std::move(options)] {
            handshaking->begin(context, side, options);
        });
    }

    [[nodiscard]] std::chrono::sys_seconds expires() const {
        const std::lock_guard lock(mutex_);
        return context_->expires();
    }

    [[nodiscard]] HandshakeCounts counts() const { return {handshakes_full_, handshakes_resumed_}; }
    [[nodiscard]] TicketKeys* ticket_keys() const { return ticket_keys_.get(); }

    void set_purpose(Purpose purpose) {
        asio::post(workers_.front().io(), [this, purpose = std::move(purpose)] { purpose_ = purpose; });
    }

private:
    void schedule_reload() {
        warn_of_expiry();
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
        reload_.emplace(
            [tls = options_.tls, keys = ticket_keys_, purpose = purpose_, current = Reloaded{fingerprint_, context_}] {
                return reload_if_changed(tls, keys, purpose, current);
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
        if (fingerprint == fingerprint_) return;
        if (!context) {  // the files may be half written or not valid yet: retry, but warn only once
            if (std::exchange(fingerprint_refused_, fingerprint) != fingerprint)
                options_.on_warning("new certificates are not used: " + context.error().where);
            return;
        }
        fingerprint_ = fingerprint;
        warned_ = {};
        const std::lock_guard lock(mutex_);
        context_ = *context;
    }

    void warn_of_expiry() {
        const auto now = std::chrono::time_point_cast<std::chrono::seconds>(system_clock::now());
        const auto [end, authority] = context_->chain_expiry();
        if (end - now > kExpiresSoon || now - warned_ < kWarnEvery) return;
        warned_ = now;
        const auto hours = std::chrono::duration_cast<std::chrono::hours>(end - now).count();
        options_.on_warning(options_.tls.key_store.location.string() + ": the certificate" +
                            (authority.empty() ? "" : " of its CA " + authority) +
                            (end > now ? " expires in " + std::to_string(hours) + " hours" : " has expired"));
    }

    const EndpointOptions options_;
    const std::shared_ptr<TicketKeys> ticket_keys_;
    std::atomic<std::uint64_t> handshakes_full_ = 0;
    std::atomic<std::uint64_t> handshakes_resumed_ = 0;
    mutable std::mutex mutex_;  // guards context_ and next_
    // For new connections; only the first worker writes it, and so may read it without the lock.
    std::shared_ptr<const Context> context_;
    // Only for the first worker:
    Purpose purpose_;
    std::string fingerprint_;
    std::string fingerprint_refused_;
    std::optional<BackgroundCall<Reloaded>> reload_;
    std::chrono::sys_seconds warned_{};

    std::list<LoopThread> workers_;
    std::list<LoopThread>::iterator next_;
    std::optional<asio::steady_timer> reload_timer_;
};

Result<void> check(const Options& options) {
    const auto context = Context::open(options);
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
    auto context = ZABD_TRY(Context::open(options.tls, {.keys = keys}));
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

std::chrono::sys_seconds Endpoint::expires() const { return impl_->expires(); }

HandshakeCounts Endpoint::counts() const { return impl_->counts(); }

TicketKeys* Endpoint::ticket_keys() const { return impl_->ticket_keys(); }

}  // namespace zabd::tls
