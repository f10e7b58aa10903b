#include "recipes/shared_value.hpp"

#include "client/random_id.hpp"
#include "recipes/own_node.hpp"
#include "recipes/paths.hpp"
#include "recipes/rivals.hpp"
#include "recipes/waiting.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <memory>
#include <vector>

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

/// The ephemeral node that traced changes create or set. Its version counts them.
struct SharedValue::Marker {
    OwnNode node;
    std::int32_t version = 0;
};

/// One attempt to replace the data of a certain version.
struct SharedValue::Attempt {
    std::int32_t version;
    const std::string& data;
    SessionId session;                             // that would own a new marker
    std::string marker{};                          // its path, if the change is traced
    std::optional<std::int32_t> marker_version{};  // before the attempt; nullopt: the attempt creates the marker
};

/// What the updates of one client at one path know about rivals. It is forgotten soon after the last update.
///
/// A conflict lengthens the pauses, and a success shortens them. So they settle where most attempts succeed, whatever
/// the number of rivals. They count in attempts, so that they fit a fast disk as well as a distant leader.
class SharedValue::Contention {
public:
    [[nodiscard]] bool has_rivals() const { return !has_passed(calm_at_); }

    [[nodiscard]] Duration pause_after_conflict(Duration attempt) {
        calm_at_ = Deadline::clock::now() + kPauseMax;
        fastest_ = std::min(fastest_, attempt);
        // Long pauses grow slowly. A client among few rivals gets there too, by a run of bad luck.
        attempts_ = std::min(attempts_ * (attempts_ < kAttemptsMany ? 2 : 1.4), kAttemptsMax);
        return random_up_to(std::min(std::chrono::duration_cast<Duration>(fastest_ * attempts_), kPauseMax));
    }
    void succeeded(Duration attempt) {
        fastest_ = std::min(fastest_, attempt);
        attempts_ = std::max(attempts_ * 7 / 8, kAttemptsMin);
    }

    [[nodiscard]] std::optional<Marker> take_marker() {
        if (markers_.empty()) return std::nullopt;
        auto marker = std::move(markers_.back());
        markers_.pop_back();
        return marker;
    }
    void keep(Marker marker) { markers_.push_back(std::move(marker)); }

private:
    static constexpr Duration kPauseMax = std::chrono::seconds(5);
    static constexpr double kAttemptsMin = 2;
    static constexpr double kAttemptsMany = 128;
    static constexpr double kAttemptsMax = 16'384;

    double attempts_ = kAttemptsMin;  // the longest pause
    Duration fastest_ = kPauseMax;    // of the attempts
    Deadline calm_at_{};
    std::vector<Marker> markers_;  // that no update uses now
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
    std::optional<Marker> marker;
    co_return co_await replace(before, std::move(data), marker);
}

/// Uses `marker` if there is one. Afterwards that owns the marker that exists or may exist.
asio::awaitable<std::optional<VersionedValue>> SharedValue::replace(const VersionedValue& before, std::string data,
                                                                    std::optional<Marker>& marker) {
    for (;;) {
        Attempt attempt{.version = before.version, .data = data, .session = client_.session_id()};
        if (options_.traced)
            attempt.marker = marker ? marker->node.path() : child_of(path_, "_c_" + client::random_id());
        if (marker) attempt.marker_version = marker->version;
        const auto error = co_await write(attempt);
        if (error == Errc::kBadVersion) co_return std::nullopt;
        const bool in_doubt = client::may_have_been_applied(error);
        if (options_.traced && !marker && (!error || in_doubt))
            marker = Marker{OwnNode(client_, {.path = attempt.marker, .stat = {}})};

        auto outcome = error ? Outcome::kConflict : Outcome::kApplied;
        if (in_doubt) {
            outcome = co_await find_outcome(attempt);
        } else if (error) {
            // An old marker may be the cause: it has gone with its session, or its ACL forbids writing.
            const bool renewed = co_await retry_in_new_session(client_, error);
            if (renewed || marker) outcome = Outcome::kNotApplied;
            if (outcome == Outcome::kConflict && error != Errc::kNoNode) fail(error, path_);
        }
        if (outcome == Outcome::kApplied) {
            if (attempt.marker_version) marker->version = next_version(marker->version);
            co_return VersionedValue{.data = std::move(data), .version = next_version(before.version)};
        }
        marker.reset();
        if (outcome == Outcome::kUnknown) fail(error, path_);
        if (outcome == Outcome::kConflict) co_return std::nullopt;
    }
}

asio::awaitable<client::Client::error_code> SharedValue::write(const Attempt& attempt) {
    if (attempt.marker.empty()) {
        const auto [error, stat] = co_await client_.set(path_, attempt.data, {.version = attempt.version}, as_value);
        co_return error;
    }
    client::Multi multi;
    multi.set(path_, attempt.data, attempt.version);
    if (attempt.marker_version) {
        multi.set(attempt.marker, {});
    } else {
        multi.create(attempt.marker, {}, with_acl(options_.acl, CreateMode::kEphemeral));
    }
    const auto [error, results] = co_await client_.multi(multi, {}, as_value);
    co_return error;
}

asio::awaitable<SharedValue::Outcome> SharedValue::find_outcome(const Attempt& attempt) {
    if (!attempt.marker.empty()) {
        const auto [unknown, marker] = co_await client_.exists(attempt.marker, {.linearizable = true}, as_value);
        if (unknown) co_return Outcome::kUnknown;
        if (marker) co_return marker->version == attempt.marker_version ? Outcome::kNotApplied : Outcome::kApplied;
        // If the session has expired, the marker is deleted with it. Then a missing marker proves nothing.
        if (!attempt.marker_version && client_.session_id() == attempt.session) co_return Outcome::kNotApplied;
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
    const auto executor = co_await asio::this_coro::executor;
    const auto contention = std::static_pointer_cast<Contention>(
        client_.keeper_of("value " + path_, [] { return std::make_shared<Contention>(); }));
    auto marker = options_.traced ? contention->take_marker() : std::nullopt;
    for (;;) {
        const auto began = Deadline::clock::now();
        auto before = co_await find_or_create();
        auto data = next(before.data);
        if (!data) co_return Change{.before = before, .after = before};
        auto after = co_await replace(before, *std::move(data), marker);
        if (after) {
            contention->succeeded(Deadline::clock::now() - began);
            if (contention->has_rivals()) {
                if (marker) contention->keep(*std::move(marker));
                linger(client_, executor, contention);
            }
            co_return Change{.before = std::move(before), .after = *std::move(after)};
        }
        asio::steady_timer pause(executor, contention->pause_after_conflict(Deadline::clock::now() - began));
        co_await pause.async_wait(asio::use_awaitable);
    }
}

}  // namespace zabd::recipes
