#include "client/composed.hpp"

#include "client/as_value.hpp"
#include "client/engine.hpp"
#include "client/random_id.hpp"
#include "client/request_description.hpp"
#include "client/typed_call.hpp"
#include "wire/contenders.hpp"
#include "wire/disposable.hpp"
#include "wire/hidden_digests.hpp"
#include "wire/inherited_acl.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <array>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr Millis kOrphanRetryPause{100};  // an orphan is a node whose creation the caller did not learn of

std::string new_guid(ProtectedName form) {
    auto guid = random_id();
    if (form == ProtectedName::kKazoo) return guid;
    for (const std::size_t end : {20, 16, 12, 8}) guid.insert(end, 1, '-');
    return "_c_" + guid + "-";
}

/// Sends a request as Client does, but for coroutines that may outlive the Client.
template <class Result>
auto send_request(const std::shared_ptr<Engine>& engine, Request request) {
    using Token = asio::as_tuple_t<asio::use_awaitable_t<>>;
    Token token = kAsValue;
    return asio::async_initiate<Token, Completion<Result>>(
        [engine](auto handler, Request asked) {
            using Handler = asio::any_completion_handler<Completion<Result>>;
            submit_as<Completion<Result>>(engine, std::move(asked), Handler(std::move(handler)));
        },
        token, std::move(request));
}

/// Throws the error of an internal request, with a text that names the operation that the caller called.
[[noreturn]] void fail(const Engine& engine, const RequestDescription& asked, const error_code& error) {
    throw Failure(error, text_of(asked, &engine, error));
}

/// Creates a node whose name has a guid, and finds it again if the connection was lost before the reply. One lookup
/// after the reconnection is enough: once the session has moved to a new connection, the ensemble refuses requests from
/// the old one, so a create that has not been applied by then never will be.
class ProtectedCreate {
public:
    ProtectedCreate(std::shared_ptr<Engine> engine, const std::string& path, const CreateOptions& options,
                    ProtectedName form)
        : engine_(std::move(engine)),
          guid_(new_guid(form)),
          acl_(engine_->acl_of(options)),
          options_(options),
          description_{.op = wire::OpCode::kCreate, .path = engine_->chroot() + path} {
        const auto slash = path.rfind('/') + 1;
        parent_ = slash <= 1 ? "/" : path.substr(0, slash - 1);
        path_ = path.substr(0, slash) + guid_ + path.substr(slash);
    }

    void add_twin(const std::string& name, CreateMode mode) {
        twin_mode_ = mode;
        twin_path_ = child(std::string(wire::kTwinPrefix) + guid_ + name);
    }

    static asio::awaitable<Twins> run(ProtectedCreate self, std::string data) {
        self.options_.acl = &self.acl_;
        try {
            co_return co_await self.create_or_find(data);
        } catch (const boost::system::system_error& failure) {
            if (self.in_doubt_ || may_have_been_applied(failure.code())) {
                asio::co_spawn(self.engine_->executor(), remove_orphan(self), asio::detached);
            }
            // The last attempt was not sent, but an earlier one was, and may have been applied.
            const bool lost = self.in_doubt_ && failure.code() == Errc::kNotSent;
            fail(*self.engine_, self.description_,
                 lost ? error_code(make_error_code(Errc::kConnectionLoss)) : failure.code());
        }
    }

private:
    using Outcome = std::tuple<error_code, Twins>;

    asio::awaitable<Twins> create_or_find(const std::string& data) {
        for (;;) {
            auto attempt = twin_path_.empty() ? create_one(data) : create_both(data);
            auto [error, created] = co_await std::move(attempt);
            if (!error) co_return std::move(created);
            if (error != Errc::kConnectionLoss) throw boost::system::system_error(error);
            in_doubt_ = true;
            auto [unknown, found] = co_await find(options_.timeout);
            if (unknown) throw boost::system::system_error(unknown);
            if (!found.node.path.empty()) co_return std::move(found);
            unknown = co_await remove(found);  // a twin whose node somebody has deleted meanwhile
            if (unknown) throw boost::system::system_error(unknown);
            in_doubt_ = false;
        }
    }

    asio::awaitable<Outcome> create_one(const std::string& data) const {
        const RequestMaker maker(engine_->chroot());
        auto [error, created] = co_await send_request<Created>(engine_, maker.create(path_, data, options_));
        co_return Outcome(error, Twins{std::move(created), {}});
    }

    asio::awaitable<Outcome> create_both(const std::string& data) {
        const RequestMaker maker(engine_->chroot());
        const CallOptions call{.timeout = options_.timeout};
        auto of_twin = options_;
        of_twin.mode = twin_mode_;
        Multi both;
        both.create(path_, data, options_).create(twin_path_, data, of_twin);
        auto [error, results] = co_await send_request<std::vector<MultiResult>>(engine_, maker.multi(both, call));
        if (!error && results.size() != both.size()) error = make_error_code(Errc::kMarshallingError);
        if (error) co_return Outcome(error, Twins());
        Twins created{{std::move(results[0].path), results[0].stat}, std::move(results[1].path)};
        if (created.node.stat.czxid != Zxid{}) co_return Outcome(error, std::move(created));
        in_doubt_ = true;  // many servers send no Stat in a multi, and reading it may fail
        const ReadOptions read{.timeout = options_.timeout};
        const auto [unread, stat] =
            co_await send_request<std::optional<Stat>>(engine_, maker.exists(created.node.path, read));
        created.node.stat = stat.value_or(Stat());
        co_return Outcome(unread, std::move(created));
    }

    /// Looks for the nodes after a sync, because the server that the client is connected to now may lag behind. The
    /// path of a node that is not there is empty.
    asio::awaitable<Outcome> find(Millis timeout) const {
        const RequestMaker maker(engine_->chroot());
        const ReadOptions options{.linearizable = true, .timeout = timeout};
        const auto [error, children] = co_await send_request<Children>(engine_, maker.children(parent_, options));
        Twins found;
        for (const auto& name : children.names) {
            const auto path = child(name);
            if (name.starts_with(std::string(wire::kTwinPrefix) + guid_)) found.twin = path;
            if (!name.starts_with(guid_)) continue;
            auto [failed, stat] =
                co_await send_request<std::optional<Stat>>(engine_, maker.exists(path, {.timeout = timeout}));
            if (failed) co_return Outcome(failed, Twins());
            if (stat) found.node = {path, *stat};
        }
        co_return Outcome(error, std::move(found));
    }

    asio::awaitable<error_code> remove(const Twins& found) const {
        const RequestMaker maker(engine_->chroot());
        const std::array paths{found.node.path, found.twin};
        for (const auto& path : paths) {
            if (path.empty()) continue;
            const auto [error] = co_await send_request<void>(engine_, maker.remove(path, {}));
            if (error && error != Errc::kNoNode) co_return error;
        }
        co_return error_code();
    }

    /// Tries to delete the nodes until they are gone, or until an error that is not retryable.
    static asio::awaitable<void> remove_orphan(ProtectedCreate self) {
        asio::steady_timer pause(self.engine_->executor());
        for (;;) {
            auto [error, found] = co_await self.find(Millis(0));
            if (!error) error = co_await self.remove(found);
            if (error == Errc::kNoAuth) self.engine_->report(failure_at("remove " + self.path_, error));
            if (!is_retryable(error) || self.engine_->protocol().terminated()) co_return;
            pause.expires_after(kOrphanRetryPause);
            co_await pause.async_wait(kAsValue);
        }
    }

    [[nodiscard]] std::string child(const std::string& name) const {
        return (parent_ == "/" ? "" : parent_) + "/" + name;
    }

    std::shared_ptr<Engine> engine_;
    std::string guid_;
    AclList acl_;
    CreateOptions options_;
    RequestDescription description_;
    std::string parent_;
    std::string path_;
    std::string twin_path_;  // empty: there is no twin
    CreateMode twin_mode_{};
    bool in_doubt_ = false;  // an attempt was sent, and it is not yet known whether it was applied
};

asio::awaitable<Created> node_of(asio::awaitable<Twins> creation) {
    auto created = co_await std::move(creation);
    co_return std::move(created.node);
}

/// A server would refuse such a name only after the nodes above it have been created.
bool has_unusable_name(const std::string& path) {
    const auto closed = path + "/";
    return path.contains("//") || closed.contains("/./") || closed.contains("/../");
}

/// Creates the nodes of a path, one at a time. Its paths include the chroot.
class PathMaker {
public:
    PathMaker(std::shared_ptr<Engine> engine, CreateMode mode, AclList acl)
        : engine_(std::move(engine)), mode_(mode), acl_(std::move(acl)) {}

    [[nodiscard]] asio::awaitable<error_code> create_node(std::string path) const {
        return create(std::move(path), acl_);
    }

    /// A parent decides who may delete its children, so an ACL that the caller has named protects the parents too.
    [[nodiscard]] asio::awaitable<error_code> create_parent(std::string path) const {
        std::vector candidates{&acl_};
        if (const auto& by_default = engine_->acl_of({}); by_default != acl_) candidates.push_back(&by_default);
        for (const auto* acl : candidates) {
            if (*acl == parent_acl() || *acl == open_acl()) continue;
            if (wire::anybody_may(wire::kCreate, *acl)) {  // so it must not go into a protected subtree
                auto read = maker_.get_acl(path.substr(0, std::max<std::size_t>(path.rfind('/'), 1)), {});
                read.after_sync = true;
                const auto [unread, above] = co_await send_request<NodeAcl>(engine_, std::move(read));
                if (unread && unread != Errc::kNoAuth) co_return unread;
                if (!wire::anybody_may(wire::kCreate, above.acl)) continue;
            }
            const auto error = co_await try_with_child(path, *acl);
            if (!error) co_return co_await create(path, *acl);
            if (error != Errc::kNoAuth) co_return error;
        }
        co_return co_await create(path, parent_acl());
    }

private:
    [[nodiscard]] asio::awaitable<error_code> create(std::string path, AclList acl) const {
        CreateOptions options{.mode = path.size() > engine_->chroot().size() ? mode_ : CreateMode::kPersistent,
                              .acl = &acl};
        if (options.mode == kDisposable) {
            options.mode = CreateMode::kPersistent;
            Multi marked;
            marked.create(path, {}, options);
            for (int version = 0; version < wire::kDisposableVersion; ++version) marked.set(path, {});
            const auto [error, results] =
                co_await send_request<std::vector<MultiResult>>(engine_, maker_.multi(marked, {}));
            if (error != Errc::kNoAuth) co_return error;
        }
        const auto [error, created] = co_await send_request<Created>(engine_, maker_.create(path, {}, options));
        co_return error;
    }

    /// Only the server knows whether an ACL matches this client. So this is a dry run: its last operation must fail.
    [[nodiscard]] asio::awaitable<error_code> try_with_child(std::string path, const AclList& acl) const {
        const auto child = path + "/_";
        Multi trial;
        trial.create(path, {}, {.acl = &acl}).create(child, {}, {.acl = &acl}).check(child, 1);
        const auto [error, results] = co_await send_request<std::vector<MultiResult>>(engine_, maker_.multi(trial, {}));
        co_return error == Errc::kBadVersion ? error_code() : error;
    }

    std::shared_ptr<Engine> engine_;
    RequestMaker maker_{""};
    CreateMode mode_;
    AclList acl_;
};

}  // namespace

// These two are not coroutines, because the ACL that the options point to must be read during the call.
asio::awaitable<Created> protected_create(std::shared_ptr<Engine> engine, const std::string& path, std::string data,
                                          const CreateOptions& options, ProtectedName form) {
    return node_of(ProtectedCreate::run(ProtectedCreate(std::move(engine), path, options, form), std::move(data)));
}

asio::awaitable<Twins> protected_twins(std::shared_ptr<Engine> engine, const std::string& path,
                                       const std::string& twin_name, std::string data, const CreateOptions& options,
                                       CreateMode twin_mode) {
    ProtectedCreate create(std::move(engine), path, options, ProtectedName::kCurator);
    create.add_twin(twin_name, twin_mode);
    return ProtectedCreate::run(std::move(create), std::move(data));
}

asio::awaitable<void> make_path(std::shared_ptr<Engine> engine, std::string path, CreateMode mode, AclList acl,
                                PathEnd last) {
    const RequestDescription asked{.op = wire::OpCode::kCreate, .path = engine->chroot() + path};
    if (has_unusable_name(path)) fail(*engine, asked, Errc::kBadArguments);
    if (acl.empty()) fail(*engine, asked, Errc::kInvalidAcl);
    const RequestMaker below_chroot(engine->chroot());
    const auto [unknown, stat] = co_await send_request<std::optional<Stat>>(engine, below_chroot.exists(path, {}));
    if (unknown && unknown != Errc::kNoAuth) fail(*engine, asked, unknown);
    if (mode != CreateMode::kPersistent && mode != CreateMode::kContainer && mode != kDisposable)
        fail(*engine, asked, Errc::kBadArguments);
    if (stat && mode == CreateMode::kPersistent && last != PathEnd::kAncestor && wire::is_disposable(*stat)) {
        const VersionOptions unwritten{.version = wire::kDisposableVersion};  // any write makes the node stay
        const auto [error, written] = co_await send_request<Stat>(engine, below_chroot.set(path, {}, unwritten));
        if (error == Errc::kNoNode || error == Errc::kConnectionLoss)
            co_return co_await make_path(std::move(engine), std::move(path), mode, std::move(acl), last);
        if (error && error != Errc::kBadVersion && error != Errc::kNoAuth) fail(*engine, asked, error);
    }
    if (stat) co_return;
    // Go up to the first ancestor that exists (the chroot's own nodes included), then down again. So the client sends
    // no request for higher nodes, which it may have no permission for.
    const auto full_path = engine->chroot() + (path == "/" ? "" : path);
    const PathMaker maker(engine, mode, std::move(acl));
    auto end = full_path.size();
    for (;;) {
        const bool is_node = last == PathEnd::kNode && end == full_path.size();
        auto creation = is_node ? maker.create_node(full_path) : maker.create_parent(full_path.substr(0, end));
        const auto error = co_await std::move(creation);
        if (error == Errc::kConnectionLoss) continue;  // created or not: the next attempt shows it
        const auto above = full_path.rfind('/', end - 1);
        if (error == Errc::kNoNode && above != 0) {
            end = above;
            continue;
        }
        if (error && error != Errc::kNodeExists) fail(*engine, asked, error);
        if (end == full_path.size()) co_return;
        end = std::min(full_path.find('/', end + 1), full_path.size());
    }
}

boost::asio::awaitable<void> recreate_node(Handle client, std::string path) {
    try {
        const auto node = co_await client.get_nullable(path);
        const auto access = co_await client.get_acl(path);
        if (wire::hides_digests(access.acl)) throw failure_at("read the ACL of " + path, Errc::kNoAuth);
        Multi replacement;
        replacement.remove(path, node.stat.version);
        replacement.create(path, node.data.value_or(""), {.acl = &access.acl, .null_data = !node.data});
        co_await client.multi(replacement);
    } catch (const boost::system::system_error& failure) {
        const auto error = failure.code();
        if (error != Errc::kNoNode && error != Errc::kNotEmpty && error != Errc::kBadVersion) throw;
    }
}

}  // namespace zabd::client
