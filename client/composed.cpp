#include "client/composed.hpp"

#include "client/as_value.hpp"
#include "client/asked.hpp"
#include "client/engine.hpp"
#include "client/random_id.hpp"
#include "client/typed_call.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/system/system_error.hpp>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

namespace zabd::client {
namespace {

namespace asio = boost::asio;
using boost::system::error_code;

constexpr Millis kStrayPause{100};  // between two attempts to delete a node whose creation the caller did not learn of

std::string new_guid(ProtectedName form) {
    auto guid = random_id();
    if (form == ProtectedName::kKazoo) return guid;
    for (const std::size_t end : {20, 16, 12, 8}) guid.insert(end, 1, '-');
    return "_c_" + guid + "-";
}

/// Sends a request as Client does, but for coroutines that may outlive the Client.
template <class Result>
auto ask(const std::shared_ptr<Engine>& engine, Request request) {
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
[[noreturn]] void fail(const Engine& engine, const Asked& asked, const error_code& error) {
    throw Failure(error, text_of(asked, &engine, error));
}

/// Creates a node whose name has a guid, and finds it again if the connection was lost before the reply. One look after
/// the reconnection is enough: once the session has moved to a new connection, the ensemble refuses requests from the
/// old one, so a create that has not been applied by then never will be.
class ProtectedCreate {
public:
    ProtectedCreate(std::shared_ptr<Engine> engine, const std::string& path, const CreateOptions& options,
                    ProtectedName form)
        : engine_(std::move(engine)),
          guid_(new_guid(form)),
          acl_(options.acl ? *options.acl : open_acl()),
          options_(options),
          asked_{.op = wire::OpCode::kCreate, .path = engine_->chroot() + path} {
        const auto slash = path.rfind('/') + 1;
        parent_ = slash <= 1 ? "/" : path.substr(0, slash - 1);
        path_ = path.substr(0, slash) + guid_ + path.substr(slash);
    }

    static asio::awaitable<Created> run(ProtectedCreate self, std::string data) {
        self.options_.acl = &self.acl_;
        try {
            co_return co_await self.create_or_find(data);
        } catch (const boost::system::system_error& failure) {
            if (self.in_doubt_ || may_have_been_applied(failure.code())) {
                asio::co_spawn(self.engine_->executor(), remove_stray(self), asio::detached);
            }
            // The last attempt was not sent, but an earlier one was, and may have been applied.
            const bool lost = self.in_doubt_ && failure.code() == Errc::kNotSent;
            fail(*self.engine_, self.asked_,
                 lost ? error_code(make_error_code(Errc::kConnectionLoss)) : failure.code());
        }
    }

private:
    asio::awaitable<Created> create_or_find(const std::string& data) {
        const RequestMaker maker(engine_->chroot());
        for (;;) {
            auto [error, created] = co_await ask<Created>(engine_, maker.create(path_, data, options_));
            if (!error) co_return std::move(created);
            if (error != Errc::kConnectionLoss) throw boost::system::system_error(error);
            in_doubt_ = true;
            auto [unknown, found] = co_await find(options_.timeout);
            if (unknown) throw boost::system::system_error(unknown);
            if (found) co_return std::move(*found);
            in_doubt_ = false;
        }
    }

    /// Looks for the node after a sync, because the server that the client is connected to now may lag behind.
    asio::awaitable<std::tuple<error_code, std::optional<Created>>> find(Millis timeout) const {
        const RequestMaker maker(engine_->chroot());
        const ReadOptions options{.linearizable = true, .timeout = timeout};
        auto [error, children] = co_await ask<Children>(engine_, maker.children(parent_, options));
        if (error) co_return std::tuple(error, std::optional<Created>());
        for (const auto& name : children.names) {
            if (!name.starts_with(guid_)) continue;
            const auto path = (parent_ == "/" ? "" : parent_) + "/" + name;
            auto [failed, stat] = co_await ask<std::optional<Stat>>(engine_, maker.exists(path, {.timeout = timeout}));
            if (failed) co_return std::tuple(failed, std::optional<Created>());
            if (stat) co_return std::tuple(error, std::optional<Created>(Created{path, *stat}));
        }
        co_return std::tuple(error, std::optional<Created>());
    }

    /// Tries to delete the node until it is gone, or until an error that a retry cannot mend.
    static asio::awaitable<void> remove_stray(ProtectedCreate self) {
        const RequestMaker maker(self.engine_->chroot());
        asio::steady_timer pause(self.engine_->executor());
        for (;;) {
            auto [error, found] = co_await self.find(Millis(0));
            if (!error && !found) co_return;
            if (!error) std::tie(error) = co_await ask<void>(self.engine_, maker.remove(found->path, {}));
            if (!may_pass(error) || self.engine_->protocol().over()) co_return;
            pause.expires_after(kStrayPause);
            co_await pause.async_wait(kAsValue);
        }
    }

    std::shared_ptr<Engine> engine_;
    std::string guid_;
    AclList acl_;
    CreateOptions options_;
    Asked asked_;
    std::string parent_;
    std::string path_;
    bool in_doubt_ = false;  // an attempt was sent, and it is not yet known whether it was applied
};

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): it takes values, as the coroutines beside it must
asio::awaitable<Created> protected_create(std::shared_ptr<Engine> engine, std::string path, std::string data,
                                          CreateOptions options, ProtectedName form) {
    return ProtectedCreate::run(ProtectedCreate(std::move(engine), path, options, form), std::move(data));
}

asio::awaitable<void> make_path(std::shared_ptr<Engine> engine, std::string path) {
    const RequestMaker below_chroot(engine->chroot());
    const auto [unknown, stat] = co_await ask<std::optional<Stat>>(engine, below_chroot.exists(path, {}));
    const Asked asked{.op = wire::OpCode::kCreate, .path = engine->chroot() + path};
    if (unknown) fail(*engine, asked, unknown);
    if (stat) co_return;
    // Go up to the first ancestor that exists (the chroot's own nodes included), then down again. So the client sends
    // no request for higher nodes, which it may have no permission for.
    const auto whole = engine->chroot() + (path == "/" ? "" : path);
    const RequestMaker from_root("");
    auto end = whole.size();
    for (;;) {
        const auto [error, created] = co_await ask<Created>(engine, from_root.create(whole.substr(0, end), {}, {}));
        if (error == Errc::kConnectionLoss) continue;  // created or not: the next attempt shows it
        const auto above = whole.rfind('/', end - 1);
        if (error == Errc::kNoNode && above != 0) {
            end = above;
            continue;
        }
        if (error && error != Errc::kNodeExists) fail(*engine, asked, error);
        if (end == whole.size()) co_return;
        end = std::min(whole.find('/', end + 1), whole.size());
    }
}

}  // namespace zabd::client
