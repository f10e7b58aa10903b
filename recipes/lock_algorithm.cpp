#include "recipes/lock_algorithm.hpp"

#include "client/composed.hpp"
#include "recipes/paths.hpp"
#include "recipes/sequence_reset.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <utility>

namespace zabd::recipes {

namespace asio = boost::asio;
using client::CreateMode;
using client::Errc;
using client::Handle;
using wire::Contender;

namespace {

/// `acl` keeps strangers from deleting, but `path` exists, and its own ACL lets anybody delete a contender.
asio::awaitable<bool> path_undoes_acl(Handle client, std::string path, client::AclList acl) {
    const auto anybody_deletes = [](const client::AclList& list) {
        return std::ranges::any_of(list, [](const auto& entry) {
            return entry.id.scheme == "world" && (entry.permissions & wire::kDelete) != 0;
        });
    };
    if (anybody_deletes(acl)) co_return false;
    const auto [error, found] = co_await client.get_acl(path, as_value);
    co_return !error && anybody_deletes(found.acl);
}

}  // namespace

asio::awaitable<std::vector<Contender>> in_queue_order(Handle client, std::string path,
                                                       std::vector<std::string> names) {
    auto contenders = wire::parse_contenders(names);
    if (numbers_tell_order(contenders)) co_return contenders;
    std::vector<Contender> present;
    for (auto& contender : contenders) {
        const auto stat = co_await client.exists(child_of(path, contender.name));
        if (!stat) continue;
        contender.czxid = stat->czxid;
        present.push_back(std::move(contender));
    }
    order_by_czxid(present);
    co_return present;
}

asio::awaitable<std::vector<Contender>> read_contenders(Handle client, std::string path) {
    auto [error, children] = co_await client.children(path, as_value);
    if (error != Errc::kNoNode) throw_if(error, path);
    co_return co_await in_queue_order(client, path, std::move(children.names));
}

asio::awaitable<bool> enter_queue(Handle client, std::string path, LockOptions options, Deadline deadline,
                                  CreateContender create, AwaitDeletion wait, Ancestors ancestors) {
    // kazoo creates the path once and then expects it to stay.
    const auto mode = options.flavor == Flavor::kKazoo ? CreateMode::kPersistent
                      : options.container_parents      ? CreateMode::kContainer
                                                       : client::kDisposable;
    if (!options.acl.empty()) {
        const bool open = co_await path_undoes_acl(client, path, options.acl);
        if (open) fail(LockErrc::kOpenPath, path);
    }
    SequenceReset reset(client, path, std::move(wait));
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

asio::awaitable<QueuePlace> await_turn(Handle client, std::string node, Deadline deadline, ReplaceTwin replace,
                                       AwaitDeletion wait) {
    // A kazoo client that only tries the lock leaves if it sees our new twin. Without this wait, neither would get the
    // lock.
    constexpr client::Millis kKazooGrace{200};
    const std::string path(parent_of(node));
    const auto path_of = [&](std::string_view name) { return name.empty() ? std::string() : child_of(path, name); };
    for (;;) {
        auto queue = co_await read_contenders(client, path);
        const auto index = place_of(queue, node.substr(node.rfind('/') + 1));
        if (!index) co_return QueuePlace();
        const auto* blocker = blocker_of(queue, *index);
        QueuePlace place{.state = blocker ? QueuePlace::State::kBehind : QueuePlace::State::kFirst,
                         .twin = path_of(queue[*index].twin),
                         .holder = path_of(queue.front().name)};
        if (blocker) place.blocker = path_of(blocker->name);
        if (mixes_blind_dialects(queue)) {
            place.state = QueuePlace::State::kMixed;
            co_return place;
        }
        if (const auto twin = path_of(fitting_twin(queue, *index)); twin != place.twin) {
            co_await replace(place.twin, twin);
            if (!twin.empty()) deadline = std::max(deadline, deadline_in(kKazooGrace));
            continue;
        }
        if (!blocker) co_return place;
        queue = std::vector<Contender>();  // or n waiters in one process would hold n lists of n
        const bool changed = co_await wait(client, place.blocker, deadline);
        if (!changed) co_return place;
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
