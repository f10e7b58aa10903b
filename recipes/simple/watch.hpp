// Turns a source, which is any recipe with a next(), into a Watch with a callback.
#pragma once

#include "recipes/simple/callback_pool.hpp"
#include "recipes/simple/owned.hpp"

namespace zabd::simple {

struct Delivery {
    using Fetch = std::function<boost::asio::awaitable<void>()>;
    struct Callbacks {
        std::function<void()> call;     // passes the fetched value on
        std::function<void()> ended{};  // optional; no value can come any more
    };

    client::OnClientThread<Fetch> fetch;  // waits for the next value
    Callbacks callbacks;
    CallbackPool::Priority priority = CallbackPool::Priority::kNormal;
};

/// `path` is for messages.
[[nodiscard]] Watch start_watch(const Origin& origin, const std::string& path, Delivery delivery);

void require_callback(const auto& callback, const std::string& path) {
    if (!callback) throw Error(Errc::kBadArguments, "watch " + path + ": there is no callback");
}

template <class Source>
[[nodiscard]] Delivery delivery_of(const Origin& origin, Source source, auto callback) {
    using Value = std::optional<typename decltype(source.next())::value_type>;
    const auto value = std::make_shared<Value>();
    auto fetch = [own = std::make_shared<Source>(std::move(source)), value]() -> boost::asio::awaitable<void> {
        *value = co_await own->next();
    };
    return {{origin.thread, std::move(fetch)},
            {[value, callback = std::move(callback)] { callback(std::move(**value)); }}};
}

/// Delivers the first value on the caller's thread.
[[nodiscard]] Watch start_with_current(const Origin& origin, const std::string& path, Delivery delivery);

}  // namespace zabd::simple
