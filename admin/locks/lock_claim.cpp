#include "admin/locks/lock_claim.hpp"

#include "admin/ask.hpp"
#include "client/as_value.hpp"
#include "client/random_id.hpp"
#include "client/types.hpp"
#include "core/inspect/inspect.hpp"
#include "recipes/contenders.hpp"
#include "recipes/paths.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

/// A step is retried if a request at another member moves the session, or if the queue changes concurrently.
constexpr int kClaimAttemptsMax = 16;

void throw_unless_raced(const boost::system::error_code& error) {
    if (error != client::Errc::kNoNode && error != client::Errc::kConnectionLoss) recipes::throw_if(error);
}

/// Paths. The twin's is empty if there is none.
struct ContenderNodes {
    std::string contender;
    std::string twin;
    Zxid token{};
    bool of_worker = false;  // of the worker in question
};

constexpr std::string_view kNamedMark = "-0000-0";  // no random UUID has version 0

/// With which the uuid of the worker's nodes begins.
std::string tag_of(const std::string& name) {
    return fmt::format("{:08x}{}", ::crc32_z(0, reinterpret_cast<const Bytef*>(name.data()), name.size()), kNamedMark);
}

/// 0.6.0 has not tagged its nodes, so there the data decide.
bool is_of_worker(std::string_view name, std::string_view data, const WorkerName& worker) {
    constexpr std::size_t kUuidAt = 3, kMarkAt = 8;
    const bool is_named = name.find(kNamedMark) == kUuidAt + kMarkAt;
    if (!worker) return !is_named;
    return data == *worker && (!is_named || name.substr(kUuidAt).starts_with(tag_of(*worker)));
}

struct OwnNodes {
    std::vector<ContenderNodes> contenders{};  // in order
    std::vector<std::string> orphans{};        // twins without a contender
    client::Errc error{};
};

OwnNodes find_own_nodes(const core::Inspector& member, const LockOwner& owner, SessionId session,
                        const std::string& path, const WorkerName& worker) {
    if (member.residence() != core::Residence::kInMemory) return {.error = client::Errc::kConnectionLoss};
    auto paths = member.ephemerals_of(session, SIZE_MAX);
    std::erase_if(paths, [&](const auto& ephemeral) { return znode::parent_path(ephemeral) != path; });
    wire::ContenderQueue queue;
    for (const auto& ephemeral : paths) queue.add(znode::base_name(ephemeral));
    OwnNodes own;
    for (const auto& ephemeral : paths) {
        const auto name = znode::base_name(ephemeral);
        if (wire::is_twin(name) && queue.owners_of(name).empty()) own.orphans.push_back(ephemeral);
        if (!wire::parse_contender(name)) continue;
        const auto [error, node] = member.node(ephemeral, owner.identities);
        if (error != wire::ErrorCode::kOk) return {.error = client::Errc::kNoAuth};
        own.contenders.push_back({ephemeral, recipes::path_in_queue(path, queue.place_of(name).twin), node.stat.czxid,
                                  is_of_worker(name, node.data.view(), worker)});
    }
    return own;
}

/// The session's contenders in the queue, in order. Also deletes orphaned twins, which would block kazoo clients.
///
/// Under a ZooKeeper leader, a reconnect does not wait for the session's earlier writes. So the result is up to date only
/// after a write or a sync on this connection.
asio::awaitable<std::vector<ContenderNodes>> own_contenders(LockOwner owner, std::string path, WorkerName worker) {
    const auto session = owner.client.session_id();
    const auto find = [&](server::QueryContext& context) {
        return find_own_nodes(context.core().inspect(), owner, session, path, worker);
    };
    auto own = co_await ask(owner.queries, find);
    if (own.error != client::Errc{}) recipes::fail(own.error);
    for (const auto& orphan : own.orphans) {
        const auto [error] = co_await owner.client.remove(orphan, kAsValue);
        throw_unless_raced(error);
    }
    co_return std::move(own.contenders);
}

std::vector<ContenderNodes> of_worker(std::vector<ContenderNodes> contenders) {
    std::erase_if(contenders, [](const auto& nodes) { return !nodes.of_worker; });
    return contenders;
}

client::Multi& add_removal(client::Multi& multi, const ContenderNodes& nodes) {
    multi.remove(nodes.contender);
    return nodes.twin.empty() ? multi : multi.remove(nodes.twin);
}

/// Returns the new contender, with an empty path if the reply was lost. Handle::create_twins() is unsuitable: after
/// a failure it deletes the node in the background, when a retry may already hold the lock with it.
asio::awaitable<client::Created> create_contender(client::Handle owner, std::string path, recipes::Purpose purpose,
                                                  WorkerName worker, recipes::LockOptions options) {
    auto guid = client::random_id();
    for (const std::size_t end : {20, 16, 12, 8}) guid.insert(end, 1, '-');
    guid[14] = '4';
    if (const auto tag = worker ? tag_of(*worker) : ""; !tag.empty()) guid.replace(0, tag.size(), tag);
    const auto name = [&](std::string_view prefix, std::string_view base) {
        return fmt::format("{}/{}_c_{}-{}", path, prefix, guid, base);
    };
    const auto contender = name("", recipes::base_name(recipes::Flavor::kCurator, purpose));
    client::Multi creation;
    creation.create(contender, options.identifier,
                    recipes::with_acl(options.acl, client::CreateMode::kEphemeralSequential));
    creation.create(name(wire::kTwinPrefix, recipes::new_twin_name(purpose)), options.identifier,
                    recipes::with_acl(options.acl, client::CreateMode::kEphemeral));
    auto [error, results] = co_await owner.multi(creation, kAsValue);
    if (!error) co_return client::Created{std::move(results.at(0).path), results.at(0).stat};
    if (error != client::Errc::kConnectionLoss) recipes::fail(error);
    co_return client::Created();
}

/// Rewrites the node's ACL unchanged, and returns its new stat. nullopt: lost a race, so retry.
asio::awaitable<std::optional<client::Stat>> raise_aversion(client::Handle owner, std::string node) {
    auto [error, found] = co_await owner.get_acl(node, kAsValue);
    if (!error) {
        const auto [refused, stat] = co_await owner.set_acl(node, found.acl, kAsValue);
        if (!refused) co_return stat;
        if (refused == client::Errc::kNoAuth) co_return found.stat;
        error = refused;
    }
    throw_unless_raced(error);
    co_return std::nullopt;
}

}  // namespace

asio::awaitable<LockClaim> LockClaim::enter(LockOwner owner, std::string path, recipes::Purpose purpose,
                                            WorkerName worker, recipes::LockOptions options) {
    client::Created created;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = of_worker(co_await own_contenders(owner, path, worker));
        if (own.empty()) {
            created = co_await create_contender(owner.client, path, purpose, worker, options);
        } else if (own.size() > 1) {
            // Requests at two members have each created one. The later node cannot be granted while the first exists.
            client::Multi removal;
            add_removal(removal.check(own.front().contender), own.back());
            const auto [error, results] = co_await owner.client.multi(removal, kAsValue);
            throw_unless_raced(error);
        } else {
            created.stat.czxid = own.front().token;  // under a ZooKeeper leader, the reply to a multi has no Stat
            if (own.front().contender == created.path) co_return LockClaim(created);
            const auto stat = co_await raise_aversion(owner.client, own.front().contender);
            if (stat) co_return LockClaim(client::Created{own.front().contender, *stat});
        }
    }
    recipes::fail(client::Errc::kConnectionLoss);
}

asio::awaitable<bool> LockClaim::withdraw(client::Handle client, wire::Place place) const {
    if (place.blocker.empty()) co_return true;
    const client::ReadOptions latest{.linearizable = true};
    const auto stat = co_await client.exists(node(), latest);
    if (!stat || stat->aversion != node_.stat.aversion) co_return true;
    client::Multi removal;
    const auto path = znode::parent_path(node());
    add_removal(removal.check(recipes::child_of(path, place.blocker)),
                {node(), recipes::path_in_queue(path, place.twin)});
    const auto [error, results] = co_await client.multi(removal, kAsValue);
    throw_unless_raced(error);
    co_return !error;
}

asio::awaitable<void> LockClaim::leave(LockOwner owner) const {
    const auto stat = co_await owner.client.exists(node());
    if (!stat || stat->aversion != node_.stat.aversion) co_return;
    const std::string path(znode::parent_path(node()));
    if (stat->aversion != 0) {
        const auto place = co_await recipes::read_place(owner.client, path, std::string(znode::base_name(node())));
        if (place.blocker.empty()) co_return;
    }
    co_await release_lock(owner, path, token());
}

asio::awaitable<WaitEnded> end_wait(LockOwner owner, std::string path, WorkerName worker) {
    auto outcome = WaitEnded::kNoNode;
    co_await owner.client.sync(path);
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto all = co_await own_contenders(owner, path, worker);
        const auto own = of_worker(all);
        if (own.empty() && (worker || outcome == WaitEnded::kYes)) co_return outcome;
        const std::string name(own.empty() ? "" : znode::base_name(own.back().contender));
        const auto place = co_await recipes::read_place(owner.client, path, name);
        if (own.empty()) {  // a caller that names no worker may mean the one that holds
            co_return !all.empty() && znode::base_name(all.front().contender) == place.holder ? WaitEnded::kHolds
                                                                                              : outcome;
        }
        if (place.state == wire::Place::State::kGone) continue;
        if (place.blocker.empty()) co_return WaitEnded::kHolds;
        outcome = WaitEnded::kYes;
        client::Multi removal;
        add_removal(removal.check(recipes::child_of(path, place.blocker)), own.back());
        const auto [error, results] = co_await owner.client.multi(removal, kAsValue);
        throw_unless_raced(error);
    }
    recipes::fail(client::Errc::kConnectionLoss);
}

asio::awaitable<bool> release_lock(LockOwner owner, std::string path, Zxid token) {
    bool found = false;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await own_contenders(owner, path, std::nullopt);
        const auto granted = std::ranges::find(own, token, &ContenderNodes::token);
        if (granted == own.end()) {
            if (attempt > 0) co_return found;
            co_await owner.client.sync(path);
            continue;
        }
        client::Multi removal;
        add_removal(removal, *granted);
        found = true;
        const auto [error, results] = co_await owner.client.multi(removal, kAsValue);
        if (!error) co_return true;
        throw_unless_raced(error);
    }
    recipes::fail(client::Errc::kConnectionLoss);
}

}  // namespace zabd::admin
