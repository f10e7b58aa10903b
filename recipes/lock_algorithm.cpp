#include "recipes/lock_algorithm.hpp"

#include "client/composed.hpp"
#include "recipes/paths.hpp"
#include "recipes/read_together.hpp"
#include "recipes/sequence_reset.hpp"
#include "wire/inherited_acl.hpp"
#include "wire/place_request.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using client::Handle;
using wire::Place;

namespace {

/// `acl` keeps strangers from deleting, but `path` exists, and its own ACL lets anybody delete a contender.
asio::awaitable<bool> path_undoes_acl(Handle client, std::string path, client::AclList acl) {
    if (wire::anybody_may(wire::kDelete, acl)) co_return false;
    const auto [error, found] = co_await client.get_acl(path, as_value);
    co_return !error && wire::anybody_may(wire::kDelete, found.acl);
}

struct PlaceAnswer {
    Place place{};
    bool waits = false;  // the server has set the watch
    Zxid listed{};       // the pzxid of a listing
};

asio::awaitable<PlaceAnswer> ask_place(Handle client, std::string path, std::string name, client::ReadOptions options) {
    const auto [error, body] = co_await client.place(path, name, options, as_value);
    if (error == Errc::kNoNode) co_return PlaceAnswer();
    throw_if(error, path);
    if (wire::Decoder(body).get_int() == wire::kPlaceTag) {
        auto reply = wire::decoded<wire::PlaceReply>(body);
        if (!reply) fail(Errc::kMarshallingError, path);
        co_return PlaceAnswer{std::move(reply->place), reply->waits};
    }
    const auto listing = wire::decoded<wire::NamesStatReply>(body);
    if (!listing) fail(Errc::kMarshallingError, path);
    std::vector<std::string> names(listing->names.begin(), listing->names.end());
    const auto queue = co_await queue_of(client, path, std::move(names));
    co_return PlaceAnswer{queue.place_of(name), false, listing->stat.pzxid};
}

/// Watches what blocks a contender, if its server does not. False: that has changed since the listing.
asio::awaitable<bool> watch_blocker(Handle client, std::string path, const PlaceAnswer& answer, client::Watch& watch) {
    const client::ReadOptions watched{.watch = &watch};
    if (answer.place.blocker.empty()) {
        const auto [error, leases] = co_await client.children(path, watched, as_value);
        if (error != Errc::kNoNode) throw_if(error, path);
        co_return !error && leases.stat.pzxid == answer.listed;
    }
    const auto blocker = child_of(path, answer.place.blocker);
    const auto [error, node] = co_await client.get(blocker, watched, as_value);  // exists() would watch a missing node
    if (error != Errc::kNoNode) throw_if(error, blocker);
    co_return !error;
}

}  // namespace

std::string path_in_queue(std::string_view path, std::string_view name) {
    return name.empty() ? std::string() : child_of(path, name);
}

asio::awaitable<wire::ContenderQueue> queue_of(Handle client, std::string path, std::vector<std::string> names) {
    wire::ContenderQueue queue(names);
    if (queue.numbers_tell_order()) co_return queue;
    std::erase_if(names, wire::is_twin);
    const auto stats = co_await exists_together(client, children_of(path, names));
    std::map<std::string_view, Zxid> czxids;
    for (std::size_t i = 0; i < names.size(); ++i)
        if (stats[i]) czxids[names[i]] = stats[i]->czxid;
    queue.order_by_czxid([&](const std::string& name) {
        const auto found = czxids.find(name);
        return found == czxids.end() ? std::nullopt : std::optional(found->second);
    });
    co_return queue;
}

asio::awaitable<Place> read_place(Handle client, std::string path, std::string name, client::ReadOptions options) {
    auto answer = co_await ask_place(std::move(client), std::move(path), std::move(name), options);
    co_return std::move(answer.place);
}

asio::awaitable<bool> enter_queue(Handle client, std::string path, LockOptions options, Deadline deadline,
                                  CreateContender create, AwaitEvent next, Ancestors ancestors) {
    // kazoo creates the path once and then expects it to stay.
    const auto mode = options.flavor == Flavor::kKazoo ? CreateMode::kPersistent
                      : options.container_parents      ? CreateMode::kContainer
                                                       : client::kDisposable;
    if (!options.acl.empty()) {
        const bool open = co_await path_undoes_acl(client, path, options.acl);
        if (open) fail(LockErrc::kOpenPath, path);
    }
    SequenceReset reset(client, path, std::move(next));
    for (;;) {
        bool missing = false;
        try {
            co_await create();
            co_return true;
        } catch (const boost::system::system_error& failure) {
            missing = failure.code() == Errc::kNoNode;  // the server may delete an unused path at any time
            if (!missing && failure.code() != Errc::kBadArguments) throw;
        }
        if (missing) {
            if (!options.container_parents && ancestors != Ancestors::kDisposable)
                co_await ensure_parent(client, path, options.acl);
            co_await client.ensure_path(path, with_acl(options.acl, mode));
            continue;
        }
        const bool again = co_await reset.after_refusal(deadline);
        if (!again) co_return false;
    }
}

asio::awaitable<Place> await_turn(Handle client, std::string node, Deadline deadline, ReplaceTwin replace,
                                  AwaitEvent next) {
    constexpr client::Millis kKazooGrace{200};
    const std::string path(parent_of(node));
    const auto name = node.substr(node.rfind('/') + 1);
    client::Watch watch;
    for (;;) {
        const bool waits = !has_passed(deadline);
        if (waits && !watch.open()) watch = client.make_watch();
        while (watch.poll()) continue;  // the answer is newer than these events
        const client::ReadOptions options{.watch = waits ? &watch : nullptr};
        auto answer = co_await ask_place(client, path, name, options);
        auto& place = answer.place;
        if (place.better_twin) {
            co_await replace(child_of(path, place.twin), path_in_queue(path, *place.better_twin));
            if (!place.better_twin->empty()) deadline = std::max(deadline, deadline_in(kKazooGrace));
            continue;
        }
        if (place.state != Place::State::kBlocked || !waits) co_return std::move(place);
        if (!answer.waits) {
            const bool unchanged = co_await watch_blocker(client, path, answer, watch);
            if (!unchanged) continue;
        }
        const auto event = co_await next_stale(watch, deadline, next);
        if (!event) co_return std::move(place);
        if (event->type == client::kLockGranted)
            co_return Place{.state = Place::State::kGranted, .twin = std::move(place.twin)};
    }
}

asio::awaitable<void> replace_twin(Handle owner, std::string former, std::string twin, std::string data,
                                   client::AclList acl) {
    client::Multi multi;
    multi.remove(former);
    if (!twin.empty()) multi.create(twin, data, with_acl(acl, CreateMode::kEphemeral));
    for (;;) {
        const auto [error, results] = co_await owner.multi(multi, as_value);
        if (!error || error == Errc::kNoNode) break;  // kNoNode also if an earlier attempt was applied
        if (error != Errc::kConnectionLoss) fail(error, former);
    }
}

}  // namespace zabd::recipes
