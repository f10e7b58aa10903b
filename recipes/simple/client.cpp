// Client and its transactions.
#include "client/bundle.hpp"
#include "client/hosts.hpp"
#include "recipes/config_watch.hpp"
#include "recipes/fence.hpp"
#include "recipes/paths.hpp"
#include "recipes/simple/watch.hpp"
#include "recipes/subtree/removal.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace zabd::simple {
namespace {

// --- values on their way in ------------------------------------------------------------------------------------------

client::Options inner_options(const Options& outer) {
    client::Options options{.session_timeout = std::min(outer.session_timeout, Millis(INT32_MAX)),
                            .operation_timeout = clamped(outer.operation_timeout),
                            .connect_timeout = clamped(outer.connect_timeout),
                            .request_bytes_max = outer.request_bytes_max,
                            .reply_bytes_max = outer.reply_bytes_max,
                            .requests_max = outer.requests_max,
                            .queued_bytes_max = outer.queued_bytes_max,
                            .log = outer.log,
                            .follow_members = outer.follow_members,
                            .on_callback_error = outer.on_callback_error,
                            .default_acl = inner_acl(outer.default_acl),
                            .accept_older_state = outer.accept_older_state,
                            .prefer_near = outer.prefer_near,
                            .wait_for_session = outer.wait_for_session,
                            .token = outer.token,
                            .token_file = outer.token_file};
    if (outer.on_background_error)
        options.on_background_error = [handler = outer.on_background_error](const client::Failure& failure) {
            handler(outer_error(failure.code(), failure.what()));
        };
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

/// The connection's states, up to but without kClosed.
class StateChanges {
public:
    explicit StateChanges(const client::Handle& client) : client_(client), watch_(client.make_watch()) {}

    boost::asio::awaitable<State> next() {
        auto state = last_.value_or(outer_state(client_.state()));
        while (!last_ && watch_.poll()) {
        }  // these are older than the first state
        while (state == last_) {
            const auto event = co_await watch_.next();
            if (event.type == client::EventType::kState) state = outer_state(event.state);
        }
        if (state == State::kClosed) throw client::failure_at("watch_state", client::Errc::kClosed);
        last_ = state;
        co_return state;
    }

private:
    client::Handle client_;
    client::Watch watch_;
    std::optional<State> last_;
};

}  // namespace

Node outer_node(client::NodeData node) { return {std::move(node.data), outer_stat(node.stat)}; }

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
                const auto list = inner_acl(acl);
                multi.create(path, data, recipes::with_acl(list, inner_mode(mode)));
        }
    }
    return multi;
}

// --- Client ----------------------------------------------------------------------------------------------------------

Client::Impl::Impl(std::string_view servers, const client::Options& options)
    : BlockingClient(servers, options),
      origin{thread(), async(), options.operation_timeout, options.on_callback_error,
             std::make_shared<CallbackPool>(thread())},
      chroot_bytes(client::ConnectionString::parse(servers)->chroot.size()) {}

Client::Client(std::string_view servers, const Options& options)
    : impl_(translated([&] { return std::make_shared<Impl>(servers, inner_options(options)); })) {}

Client Client::from_bundle(const std::string& directory, Options options) {
    const auto bundle = translated([&] { return client::read_bundle(directory, inner_options(options)); });
    const auto& tls = bundle.options.tls.value();
    options.tls = {tls.ca, tls.certificate, tls.key, tls.password, tls.ca_password, tls.server_name};
    options.token_file = bundle.options.token_file;
    return Client(bundle.servers, options);
}

const Origin& Access::origin(const Client& client) {
    translated([&] { client.impl_->thread()->refuse_forked_child(); });
    return client.impl_->origin;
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

Watch Client::watch_state(std::function<void(State)> callback) const {
    const std::string subject = "the connection";
    require_callback(callback, subject);
    const auto& origin = Access::origin(*this);
    const auto shared = std::make_shared<decltype(callback)>(std::move(callback));
    auto delivery = delivery_of(origin, translated([&] { return StateChanges(origin.handle); }),
                                [shared](State state) { (*shared)(state); });
    delivery.callbacks.ended = [shared] { (*shared)(State::kClosed); };
    delivery.priority = CallbackPool::Priority::kUrgent;
    return start_with_current(origin, subject, std::move(delivery));
}

void Client::add_auth(std::string_view scheme, std::string_view auth) {
    translated([&] { impl_->add_auth(scheme, auth); });
}

std::string Client::create(std::string_view path, std::string_view data, Mode mode, const std::vector<Acl>& acl) {
    const auto list = inner_acl(acl);
    return translated([&] { return impl_->create(path, data, recipes::with_acl(list, inner_mode(mode))).path; });
}

std::string Client::create_with_parents(std::string_view path, std::string_view data, Mode mode,
                                        const std::vector<Acl>& acl) {
    for (const auto list = inner_acl(acl);;) {  // the server may delete an empty container at any time
        try {
            return create(path, data, mode, acl);
        } catch (const Error& error) {
            if (error.code() != Errc::kNoNode) throw;
        }
        translated([&] { impl_->run(recipes::ensure_parent(impl_->async(), path, list)); });
    }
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

std::size_t Client::remove_all(std::string_view path) {
    namespace subtree = recipes::subtree;
    if (path == "/") throw Error(Errc::kBadArguments, "remove_all /: the root cannot be deleted");
    try {
        return translated([&] {
            return impl_->run(
                subtree::remove_all(impl_->async(), {std::string(path)}, {.chroot_bytes = impl_->chroot_bytes}));
        });
    } catch (const subtree::Failure& failure) {
        if (failure.error == client::Errc::kNoNode) return 0;
        const auto effect = failure.effect.empty() ? "nothing was deleted" : failure.effect;
        const auto why = failure.why.empty() ? failure.error.message() : failure.why;
        throw outer_error(failure.error, "remove_all " + failure.path + ": " + why + "; " + effect);
    }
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
    return outer_node(translated([&] { return impl_->get(path); }));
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
    const std::string node(path);
    require_callback(callback, node);
    auto events = translated([&] { return impl_->run(impl_->async().watch(node, recursive)); });
    auto call = [callback = std::move(callback)](client::Event event) { callback(outer_event(std::move(event))); };
    return start_watch(impl_->origin, node, delivery_of(impl_->origin, std::move(events), std::move(call)));
}

Watch Client::watch_value(std::string_view path, std::function<void(const std::optional<Node>&)> callback) {
    const std::string node(path);
    require_callback(callback, node);
    const auto& origin = Access::origin(*this);
    auto values = translated([&] { return recipes::ConfigWatch(origin.handle, node); });
    auto call = [callback = std::move(callback)](const std::optional<client::NodeData>& value) {
        callback(value ? std::optional(outer_node(*value)) : std::nullopt);
    };
    return start_with_current(origin, node, delivery_of(origin, std::move(values), std::move(call)));
}

}  // namespace zabd::simple
