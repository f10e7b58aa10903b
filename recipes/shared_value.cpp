#include "recipes/shared_value.hpp"

#include "client/random_id.hpp"
#include "recipes/own_node.hpp"
#include "recipes/paths.hpp"
#include "recipes/waiting.hpp"

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;

namespace {

/// Versions wrap, and zabd skips -1, which means any.
std::int32_t next_version(std::int32_t version) {
    return version == -2 ? 0 : static_cast<std::int32_t>(std::int64_t{version} + 1);
}

}  // namespace

/// One attempt to replace the data of a certain version.
struct SharedValue::Attempt {
    std::int32_t version;
    const std::string& data;
    std::string marker{};  // path of the ephemeral node of a traced change; else empty
    SessionId session{};   // the session that would own the marker
};

asio::awaitable<std::optional<VersionedValue>> SharedValue::find() {
    for (;;) {
        auto [missing, node] = co_await client_.get(path_, {.linearizable = true}, as_value);
        if (!missing) co_return VersionedValue{.data = std::move(node.data), .version = node.stat.version};
        if (co_await retry_in_new_session(client_, missing)) continue;
        if (missing != Errc::kNoNode) throw_if(missing, path_);
        co_return std::nullopt;
    }
}

asio::awaitable<VersionedValue> SharedValue::get() {
    auto found = co_await find();
    try {
        if (!found && !options_.seed.empty()) found = co_await find_or_create();
    } catch (const boost::system::system_error& failure) {
        if (failure.code() != Errc::kNoAuth) throw;
    }
    co_return std::move(found).value_or(VersionedValue{.data = options_.seed});
}

asio::awaitable<VersionedValue> SharedValue::find_or_create() {
    for (;;) {
        auto found = co_await find();
        if (found) co_return *std::move(found);
        // All clients use the same seed, so it does not matter which one creates the node, or whether the reply is
        // lost.
        const auto [error, created] = co_await client_.create(path_, options_.seed, with_acl(options_.acl), as_value);
        if (error == Errc::kNoNode) {
            co_await ensure_parent(client_, path_, options_.acl);
        } else if (error != Errc::kNodeExists && !client::may_have_been_applied(error)) {
            throw_if(error, path_);
        }
    }
}

asio::awaitable<std::optional<VersionedValue>> SharedValue::try_set(const VersionedValue& before, std::string data) {
    if (before.version == 0 && before.data == options_.seed) {  // there may be no node, or one with another seed
        const auto stored = co_await find_or_create();
        if (stored.data != before.data) co_return std::nullopt;
    }
    co_return co_await replace(before, std::move(data));
}

asio::awaitable<std::optional<VersionedValue>> SharedValue::replace(const VersionedValue& before, std::string data) {
    Attempt attempt{.version = before.version, .data = data};
    OwnNode marker;  // deletes the marker on every way out of this function
    if (options_.traced) {
        attempt.marker = child_of(path_, "_c_" + client::random_id());
        marker = OwnNode(client_, {.path = attempt.marker, .stat = {}});
    }
    for (;;) {
        const auto error = co_await write(attempt);
        auto outcome = error ? Outcome::kConflict : Outcome::kApplied;
        if (client::may_have_been_applied(error)) {
            outcome = co_await find_outcome(attempt);
        } else if (co_await retry_in_new_session(client_, error)) {
            outcome = Outcome::kNotApplied;
        } else if (error != Errc::kBadVersion && error != Errc::kNoNode) {
            throw_if(error, path_);
        }
        if (outcome == Outcome::kUnknown) throw_if(error, path_);
        if (outcome == Outcome::kConflict) co_return std::nullopt;
        if (outcome == Outcome::kApplied) break;
    }
    co_return VersionedValue{.data = std::move(data), .version = next_version(before.version)};
}

asio::awaitable<client::Client::error_code> SharedValue::write(Attempt& attempt) {
    attempt.session = client_.session_id();
    if (attempt.marker.empty()) {
        const auto [error, stat] = co_await client_.set(path_, attempt.data, {.version = attempt.version}, as_value);
        co_return error;
    }
    client::Multi multi;
    multi.set(path_, attempt.data, attempt.version)
        .create(attempt.marker, {}, with_acl(options_.acl, CreateMode::kEphemeral));
    const auto [error, results] = co_await client_.multi(multi, {}, as_value);
    co_return error;
}

asio::awaitable<SharedValue::Outcome> SharedValue::find_outcome(const Attempt& attempt) {
    if (!attempt.marker.empty()) {
        const auto [unknown, marker] = co_await client_.exists(attempt.marker, {.linearizable = true}, as_value);
        if (unknown) co_return Outcome::kUnknown;
        if (marker) co_return Outcome::kApplied;
        // If the session has expired, the marker is deleted with it. Then a missing marker proves nothing.
        if (client_.session_id() == attempt.session) co_return Outcome::kNotApplied;
    }
    const auto [missing, node] = co_await client_.get(path_, {.linearizable = true}, as_value);
    if (missing) co_return Outcome::kUnknown;
    if (node.stat.version == attempt.version) co_return Outcome::kNotApplied;
    if (node.stat.version == next_version(attempt.version) && node.data != attempt.data) co_return Outcome::kConflict;
    co_return Outcome::kUnknown;
}

asio::awaitable<VersionedValue> SharedValue::set(std::string data) {
    const Next next = [&data](const std::string&) { return data; };
    auto change = co_await update(next);
    co_return std::move(change.after);
}

asio::awaitable<SharedValue::Change> SharedValue::update(Next next) {
    for (;;) {
        auto before = co_await find_or_create();
        auto data = next(before.data);
        if (!data) co_return Change{.before = before, .after = before};
        auto after = co_await replace(before, *std::move(data));
        if (after) co_return Change{.before = std::move(before), .after = *std::move(after)};
    }
}

}  // namespace zabd::recipes
