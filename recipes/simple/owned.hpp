// A recipe that lives on its client's thread, with blocking calls from any other thread.
#pragma once

#include "recipes/simple/access.hpp"
#include "recipes/within.hpp"

#include <functional>
#include <optional>

namespace zabd::simple {

/// Awaits `work`, and cancels it when a stop is requested. That is no error. Does not begin after such a request.
boost::asio::awaitable<void> unless_stopped(const client::ClientThread& thread, std::stop_token stop,
                                            boost::asio::awaitable<void> work);

template <class Recipe>
class Owned {
public:
    Owned(Origin origin, Recipe recipe) : origin_(std::move(origin)), recipe_(origin_.thread, std::move(recipe)) {}
    /// Passes the client and the arguments to the recipe's constructor.
    template <class... Arguments>
    explicit Owned(const Client& client, Arguments&&... arguments)
        : Owned(Access::origin(client), Recipe(Access::origin(client).handle, std::forward<Arguments>(arguments)...)) {}

    /// `function` is a member of the recipe, or takes the recipe as its first argument.
    auto call(auto function, const auto&... arguments) const {
        return translated(
            [&] { return recipe_.run([&](Recipe& recipe) { return std::invoke(function, recipe, arguments...); }); });
    }
    /// The same for a coroutine. If it is cancelled, the result is Result{}.
    template <class Result>
    [[nodiscard]] Result wait(const Cancellation& cancellation, auto function, const auto&... arguments) const {
        Result result{};
        const auto store = [&](Recipe& recipe) -> boost::asio::awaitable<void> {
            auto work = std::invoke(function, recipe, arguments...);
            result = co_await std::move(work);
        };
        call([&](Recipe& recipe) {
            return unless_stopped(*origin_.thread, Access::inner(cancellation), store(recipe));
        });
        return result;
    }
    /// For a recipe that retries without end: limits the wait, and lets the recipe go on. `what` is for the message.
    void complete(const std::string& what, const std::function<boost::asio::awaitable<void>(Recipe&)>& work) const {
        if (!call([&](Recipe& recipe) { return recipes::within(origin_.operation_timeout, work(recipe)); }))
            throw unconfirmed(origin_, what);
    }
    /// For the recipe's thread-safe members. Throws kClosed where call() would.
    [[nodiscard]] const Recipe& local() const {
        return *translated([&] { return &recipe_.local(); });
    }
    /// For code that runs on the client's thread, and for thread-safe members unless that thread is gone.
    [[nodiscard]] Recipe& recipe() const { return recipe_.value(); }
    [[nodiscard]] const Origin& origin() const { return origin_; }

private:
    Origin origin_;
    client::OnClientThread<Recipe> recipe_;
};

}  // namespace zabd::simple
