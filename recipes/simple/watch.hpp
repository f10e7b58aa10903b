// Turns a source, which is any recipe with a next(), into a Watch with a callback.
#pragma once

#include "recipes/simple/owned.hpp"

namespace zabd::simple {

/// The calls of a watch's thread. They share state, which lives as long as that thread.
struct Delivery {
    std::function<void(const Cancellation&)> fetch;  // waits for the next value; throws Error
    std::function<void()> call;                      // passes it to the callback
    std::function<void()> ended;                     // optional; no value can come any more
};

/// `path` is for messages.
[[nodiscard]] Watch start_watch(const Origin& origin, const std::string& path, Delivery delivery);

void require_callback(const auto& callback, const std::string& path) {
    if (!callback) throw Error(Errc::kBadArguments, "watch " + path + ": there is no callback");
}

template <class Source>
[[nodiscard]] Delivery delivery_of(const Origin& origin, Source source, auto callback) {
    using Value = std::optional<typename decltype(source.next())::value_type>;
    const auto owned = std::make_shared<Owned<Source>>(origin, std::move(source));
    const auto value = std::make_shared<Value>();
    const auto fetch = [owned, value](const Cancellation& cancellation) {
        *value = owned->template wait<Value>(cancellation, [](Source& own) { return own.next(); });
    };
    return {fetch, [value, callback = std::move(callback)] { callback(std::move(**value)); }, {}};
}

/// Delivers the first value on the caller's thread.
[[nodiscard]] Watch start_with_current(const Origin& origin, const std::string& path, Delivery delivery);

}  // namespace zabd::simple
