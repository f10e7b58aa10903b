#include "client/client.hpp"

#include "client/completion.hpp"
#include "client/composed.hpp"
#include "client/engine.hpp"
#include "client/first_session.hpp"
#include "client/process.hpp"
#include "client/typed_call.hpp"

#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/cancellation_type.hpp>
#include <boost/asio/query.hpp>
#include <boost/asio/system_executor.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace zabd::client {

namespace asio = boost::asio;

namespace {

/// To a forked child, its parent's client looks like one that is destroyed.
std::shared_ptr<Engine> in_this_process(const std::weak_ptr<Engine>& engine) {
    auto alive = engine.lock();
    if (alive && alive->inherited()) return nullptr;
    return alive;
}

/// For a handle whose client is destroyed. If this is Asio's system executor, its first use starts a pool of threads.
Handle::executor_type started(Handle::executor_type executor) {
    const SignalsBlocked blocked;
    (void)asio::query(executor, asio::execution::context);
    return executor;
}

}  // namespace

// --- Client: owns the session ----------------------------------------------------------------------------------------

Client::Client(executor_type executor, std::string_view connection_string, const Options& options)
    : Client(std::make_shared<Engine>(std::move(executor), connection_string, options)) {}

Client::Client(std::shared_ptr<Engine> engine) : Handle(engine), owned_(std::move(engine)) { owned_->start(); }

Client::Client(Client&&) noexcept = default;

// stop() throws only when memory is exhausted, and then the process may end.
Client& Client::operator=(Client&& other) noexcept {  // NOLINT(bugprone-exception-escape)
    if (owned_) owned_->stop();
    Handle::operator=(other);
    owned_ = std::move(other.owned_);
    return *this;
}

Client::~Client() {  // NOLINT(bugprone-exception-escape)
    if (owned_) owned_->stop();
}

asio::awaitable<Client> Client::connect(std::string connection_string, Options options) {
    Client client(co_await asio::this_coro::executor, connection_string, options);
    co_await first_session(client, options.wait_for_session);
    co_return client;
}

// --- Handle: operations of a client that may no longer exist ---------------------------------------------------------

Handle::Handle(Weak engine) : engine_(std::move(engine)) {}

RequestMaker Handle::maker() const {
    const auto engine = engine_.lock();
    return engine ? RequestMaker(engine->chroot(), engine->default_acl()) : RequestMaker("");
}

template <class Signature>
void Handle::submit(const Target& target, Request request, Handler<Signature> handler) {
    target.engine ? submit_as<Signature>(target.engine, std::move(request), std::move(handler))
                  : refuse(started(target.executor), request, std::move(handler));
}

#define ZABD_SUBMITS(...)                                                                                            \
    template void Handle::submit<Completion<__VA_ARGS__>>(const Target&, Request, Handler<Completion<__VA_ARGS__>>); \
    template void Handle::submit<detail::Thrown<__VA_ARGS__>>(const Target&, Request,                                \
                                                              Handler<detail::Thrown<__VA_ARGS__>>)
ZABD_SUBMITS(void);
ZABD_SUBMITS(Created);
ZABD_SUBMITS(Stat);
ZABD_SUBMITS(NodeData);
ZABD_SUBMITS(NullableData);
ZABD_SUBMITS(std::optional<Stat>);
ZABD_SUBMITS(Children);
ZABD_SUBMITS(NodeAcl);
ZABD_SUBMITS(std::int32_t);
ZABD_SUBMITS(std::string);
ZABD_SUBMITS(std::vector<std::string>);
ZABD_SUBMITS(std::vector<Id>);
ZABD_SUBMITS(std::vector<MultiResult>);
ZABD_SUBMITS(std::vector<MultiReadResult>);
#undef ZABD_SUBMITS

template <class Signature>
void Handle::start_connected(const Target& target, Millis timeout, Handler<Signature> handler) {
    const Request request{.op = wire::OpCode::kCreateSession, .timeout = timeout};
    const auto& alive = target.engine;
    if (!alive) return refuse(started(target.executor), request, std::move(handler));
    const auto number = alive->new_waiter();
    if (auto slot = asio::get_associated_cancellation_slot(handler); slot.is_connected()) {
        slot.assign([engine = Weak(alive), number](asio::cancellation_type) {
            if (const auto self = engine.lock()) self->cancel_waiter(number);
        });
    }
    alive->wait_connected(number, timeout, std::make_unique<TypedCall<Signature>>(alive, request, std::move(handler)));
}
template void Handle::start_connected(const Target&, Millis, Handler<Completion<void>>);
template void Handle::start_connected(const Target&, Millis, Handler<detail::Thrown<void>>);

void Handle::start_close(const Target& target, Handler<void(error_code)> handler) {
    target.engine ? target.engine->close(std::move(handler))
                  : complete(std::move(handler), started(target.executor), {});
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature is installed
asio::awaitable<Created> Handle::create_protected(std::string path, std::string data, CreateOptions options,
                                                  ProtectedName form) const {
    return protected_create(alive(), path, std::move(data), options, form);
}

asio::awaitable<Twins> Handle::create_twins(const std::string& path, const std::string& twin_name, std::string data,
                                            const CreateOptions& options, std::optional<CreateMode> twin_mode) const {
    return protected_twins(alive(), path, twin_name, std::move(data), options, twin_mode.value_or(options.mode));
}

asio::awaitable<void> Handle::ensure_path(std::string path, const CreateOptions& options) const {
    const auto engine = alive();
    return make_path(engine, std::move(path), options.mode, engine->acl_of(options), PathEnd::kNode);
}

asio::awaitable<void> Handle::ensure_parent(std::string_view path, const CreateOptions& options) const {
    const auto engine = alive();
    const auto parent = path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
    return make_path(engine, std::string(parent), options.mode, engine->acl_of(options), PathEnd::kAncestor);
}

asio::awaitable<Watch> Handle::watch(std::string path, bool recursive, std::size_t capacity) const {
    auto watch = make_watch(capacity);
    co_await arm(watch, path, recursive);
    co_return watch;
}

Watch Handle::make_watch(std::size_t capacity) const { return Watch(alive()->make_queue(capacity)); }

std::shared_ptr<Engine> Handle::alive() const {
    if (auto engine = engine_.lock()) return engine;
    throw boost::system::system_error(make_error_code(Errc::kClosed));
}

State Handle::state() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->protocol().state() : State::kClosed;
}
Session Handle::session() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->resumable_session() : Session();
}
SessionId Handle::session_id() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->protocol().session_id() : SessionId::kNone;
}
Standing Handle::standing() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->standing() : Standing();
}
Millis Handle::operation_timeout() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->limit_of({}) : Options().operation_timeout;
}
Millis Handle::session_timeout() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->protocol().session_timeout() : Millis();
}
std::chrono::steady_clock::time_point Handle::session_deadline() const {
    const auto engine = in_this_process(engine_);
    if (!engine) return {};
    return std::chrono::steady_clock::time_point(engine->protocol().session_deadline().time_since_epoch());
}
Zxid Handle::last_zxid() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->protocol().last_zxid() : Zxid();
}
Counters Handle::counters() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->counters() : Counters();
}
std::string Handle::server() const {
    const auto engine = in_this_process(engine_);
    return engine ? engine->server() : std::string();
}
Handle::executor_type Handle::get_executor() const {
    const auto engine = engine_.lock();
    return engine ? engine->executor() : started(asio::system_executor());
}
void Handle::ping() const {
    if (const auto engine = engine_.lock()) engine->ping();
}

void Handle::drop_connection() const {
    if (const auto engine = engine_.lock()) engine->drop_connection();
}
void Handle::report(const Failure& failure) const {
    if (const auto engine = engine_.lock()) engine->report(failure);
}
std::shared_ptr<void> Handle::keeper_of(const std::string& path,
                                        const std::function<std::shared_ptr<void>()>& make) const {
    return alive()->keepers().find_or_make(path, make);
}
void Handle::add_grants(int count) const {
    if (const auto engine = engine_.lock()) engine->grants() += count;
}
bool Handle::holds_grants() const {
    const auto engine = engine_.lock();
    return engine && engine->grants() > 0;
}

}  // namespace zabd::client
