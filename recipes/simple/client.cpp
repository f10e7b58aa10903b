// Client, its transactions and its watches.
#include "recipes/fence.hpp"
#include "recipes/simple/access.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <thread>
#include <utility>

namespace zabd::simple {
namespace {

// --- values on their way in ------------------------------------------------------------------------------------------

client::Options inner_options(const Options& outer) {
    client::Options options{.session_timeout = std::min(outer.session_timeout, Millis(INT32_MAX)),
                            .operation_timeout = clamped(outer.operation_timeout),
                            .connect_timeout = clamped(outer.connect_timeout),
                            .log = outer.log,
                            .follow_members = outer.follow_members,
                            .on_callback_error = outer.on_callback_error};
    if (const auto& tls = outer.tls)
        options.tls = {tls->ca,          tls->certificate,      tls->key, tls->password, tls->ca_password,
                       tls->server_name, tls->check_server_name};
    if (const auto& sasl = outer.sasl)
        options.sasl = {sasl->kerberos, sasl->user,         sasl->password,
                        sasl->keytab,   sasl->ticket_cache, sasl->server_principal};
    return options;
}

client::CreateMode inner_mode(Mode mode) {
    static_assert(std::to_underlying(Mode::kContainer) == std::to_underlying(client::CreateMode::kContainer));
    return static_cast<client::CreateMode>(mode);
}

client::AclList acl_of_new_node(const std::vector<Acl>& acl) {
    return acl.empty() ? client::open_acl() : inner_acl(acl);
}

// --- values on their way out -----------------------------------------------------------------------------------------

Stat outer_stat(const client::Stat& stat) {
    return {.czxid = stat.czxid.value,
            .mzxid = stat.mzxid.value,
            .pzxid = stat.pzxid.value,
            .ctime = stat.ctime,
            .mtime = stat.mtime,
            .version = stat.version,
            .cversion = stat.cversion,
            .aversion = stat.aversion,
            .ephemeral_owner = stat.ephemeral_owner,
            .data_length = stat.data_length,
            .num_children = stat.num_children};
}

State outer_state(client::State state) {
    switch (state) {
        case client::State::kConnected: return State::kConnected;
        case client::State::kLost: return State::kLost;
        case client::State::kAuthFailed:
        case client::State::kClosed: return State::kClosed;
        default: return State::kSuspended;
    }
}

Event outer_event(client::Event event) {
    static_assert(std::to_underlying(Event::Type::kLagged) == std::to_underlying(client::EventType::kLagged));
    return {static_cast<Event::Type>(event.type), outer_state(event.state), std::move(event.path)};
}

std::vector<std::string> created_paths(std::vector<client::MultiResult> results) {
    std::vector<std::string> paths;
    paths.reserve(results.size());
    for (auto& result : results) paths.push_back(std::move(result.path));
    return paths;
}

}  // namespace

// --- Transaction -----------------------------------------------------------------------------------------------------

Transaction& Transaction::create(std::string path, std::string data, Mode mode, std::vector<Acl> acl) {
    operations_.push_back({Operation::Kind::kCreate, std::move(path), std::move(data), 0, mode, std::move(acl)});
    return *this;
}

Transaction& Transaction::set(std::string path, std::string data, std::int32_t version) {
    operations_.push_back({Operation::Kind::kSet, std::move(path), std::move(data), version});
    return *this;
}

Transaction& Transaction::remove(std::string path, std::int32_t version) {
    operations_.push_back({Operation::Kind::kRemove, std::move(path), {}, version});
    return *this;
}

Transaction& Transaction::check(std::string path, std::int32_t version) {
    operations_.push_back({Operation::Kind::kCheck, std::move(path), {}, version});
    return *this;
}

client::Multi Access::inner(const Transaction& transaction) {
    using Kind = Transaction::Operation::Kind;
    client::Multi multi;
    for (const auto& [kind, path, data, version, mode, acl] : transaction.operations_) {
        switch (kind) {
            case Kind::kSet: multi.set(path, data, version); break;
            case Kind::kRemove: multi.remove(path, version); break;
            case Kind::kCheck: multi.check(path, version); break;
            case Kind::kCreate:
                const auto list = acl_of_new_node(acl);
                multi.create(path, data, {.mode = inner_mode(mode), .acl = &list});
        }
    }
    return multi;
}

// --- Watch -----------------------------------------------------------------------------------------------------------

struct Watch::Impl {
    /// The thread owns it too, because a callback may destroy its own Watch.
    struct Shared {
        client::OnClientThread<client::Watch> events;
        std::function<void(const Event&)> callback;
        std::string path;
        client::CallbackErrorHandler on_error;
        std::atomic<bool> stopped{false};
    };

    explicit Impl(std::shared_ptr<Shared> given)
        : shared(std::move(given)), thread(client::start_thread([own = shared] { deliver(*own); })) {}
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;
    // post() throws only when memory is exhausted, and then the process may end.
    ~Impl() {  // NOLINT(bugprone-exception-escape)
        shared->stopped = true;
        // Our thread does not exist in a forked child. It cannot end if the client's thread has called exit().
        if (const auto& loop = *shared->events.thread(); loop.inherited() || loop.is_current()) {
            client::immortal<std::thread>(std::move(thread));
            return;
        }
        try {
            shared->events.run([](client::Watch& watch) { watch.close(); });
        } catch (const boost::system::system_error&) {  // NOLINT(bugprone-empty-catch): the client has ended it
        }
        thread.get_id() == std::this_thread::get_id() ? thread.detach() : thread.join();
    }

    static void deliver(const Shared& own) {
        try {
            for (;;) {
                auto event = own.events.run([](client::Watch& watch) { return watch.next(); });
                if (own.stopped) return;
                call(own, outer_event(std::move(event)));
            }
        } catch (const boost::system::system_error&) {  // NOLINT(bugprone-empty-catch): no event can come any more
        }
    }

    static void call(const Shared& own, const Event& event) {
        const auto report = [&] { client::report_callback_error(own.on_error, "the watch of " + own.path); };
        try {
            own.callback(event);
        } catch (const Error& error) {
            if (error.code() != Errc::kClosed) report();  // no callback can avoid that one when the program ends
        } catch (...) {
            report();
        }
    }

    std::shared_ptr<Shared> shared;
    std::thread thread;
};

Watch::Watch(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

// --- Client ----------------------------------------------------------------------------------------------------------

Client::Client(std::string_view servers, const Options& options)
    : impl_(translated([&] { return std::make_shared<Impl>(servers, inner_options(options)); })) {}

Client::Impl& Access::inner(const Client& outer) {
    translated([&] { outer.impl_->thread()->refuse_forked_child(); });
    return *outer.impl_;
}

void Client::close() {
    translated([&] { impl_->close(); });
}

State Client::state() const {
    return impl_->thread()->inherited() ? State::kClosed : outer_state(impl_->async().state());
}

std::int64_t Client::session_id() const {
    return impl_->thread()->inherited() ? 0 : std::to_underlying(impl_->async().session_id());
}

void Client::add_auth(std::string_view scheme, std::string_view auth) {
    translated([&] { impl_->add_auth(scheme, auth); });
}

std::string Client::create(std::string_view path, std::string_view data, Mode mode, const std::vector<Acl>& acl) {
    const auto list = acl_of_new_node(acl);
    return translated([&] { return impl_->create(path, data, {.mode = inner_mode(mode), .acl = &list}).path; });
}

void Client::ensure_path(std::string_view path) {
    translated([&] { impl_->ensure_path(path); });
}

Stat Client::set(std::string_view path, std::string_view data, std::int32_t version) {
    return outer_stat(translated([&] { return impl_->set(path, data, {.version = version}); }));
}

void Client::set_acl(std::string_view path, const std::vector<Acl>& acl, std::int32_t aversion) {
    translated([&] { impl_->set_acl(path, inner_acl(acl), {.version = aversion}); });
}

void Client::remove(std::string_view path, std::int32_t version) {
    translated([&] { impl_->remove(path, {.version = version}); });
}

std::vector<std::string> Client::commit(const Transaction& transaction) {
    return created_paths(translated([&] { return impl_->multi(Access::inner(transaction)); }));
}

Stat Client::set(const Grant& grant, std::string_view path, std::string_view data, std::int32_t version) {
    client::Multi write;
    write.set(path, data, version);
    const auto results =
        translated([&] { return impl_->run(recipes::fenced_multi(impl_->async(), grant.path(), write)); });
    return outer_stat(results.at(0).stat);
}

std::vector<std::string> Client::commit(const Grant& grant, const Transaction& transaction) {
    const auto writes = Access::inner(transaction);
    return created_paths(
        translated([&] { return impl_->run(recipes::fenced_multi(impl_->async(), grant.path(), writes)); }));
}

Node Client::get(std::string_view path) {
    auto node = translated([&] { return impl_->get(path); });
    return {std::move(node.data), outer_stat(node.stat)};
}

std::optional<Stat> Client::exists(std::string_view path) {
    const auto stat = translated([&] { return impl_->exists(path); });
    return stat ? std::optional(outer_stat(*stat)) : std::nullopt;
}

std::vector<std::string> Client::children(std::string_view path) {
    return translated([&] { return impl_->children(path).names; });
}

std::vector<Acl> Client::get_acl(std::string_view path) {
    std::vector<Acl> acl;
    for (const auto& entry : translated([&] { return impl_->get_acl(path).acl; }))
        acl.push_back({entry.permissions, entry.id.scheme, entry.id.id});
    return acl;
}

void Client::sync() {
    translated([&] { impl_->sync(); });
}

Watch Client::watch(std::string_view path, std::function<void(const Event&)> callback, bool recursive) {
    if (!callback) throw Error(Errc::kBadArguments, "watch " + std::string(path) + ": there is no callback");
    auto events = translated([&] { return impl_->run(impl_->async().watch(std::string(path), recursive)); });
    auto shared =
        std::make_shared<Watch::Impl::Shared>(client::OnClientThread(impl_->thread(), std::move(events)),
                                              std::move(callback), std::string(path), impl_->on_callback_error);
    return Watch(std::make_unique<Watch::Impl>(std::move(shared)));
}

}  // namespace zabd::simple
