#include "admin/locks/lock_claim.hpp"

#include "client/as_value.hpp"
#include "client/random_id.hpp"
#include "client/types.hpp"
#include "recipes/contenders.hpp"
#include "recipes/paths.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>
#include <zlib.h>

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
};

/// The session's nodes in the queue, in order. Also deletes orphaned twins, which would block kazoo clients.
///
/// Under a ZooKeeper leader, a reconnect does not wait for the session's earlier writes. So the result is up to date only
/// after a write or a sync on this connection.
asio::awaitable<std::vector<ContenderNodes>> own_contenders(client::Handle owner, std::string path) {
    const auto ephemerals = co_await owner.ephemerals(path);
    std::vector<std::string> names;
    for (const auto& ephemeral : ephemerals)
        if (znode::parent_path(ephemeral) == path) names.emplace_back(znode::base_name(ephemeral));
    const auto queue = co_await recipes::queue_of(owner, path, names);
    auto contenders = queue.contenders();
    std::erase_if(contenders, [](const auto& contender) { return contender.share == wire::Share::kLease; });
    std::vector<ContenderNodes> nodes;
    nodes.reserve(contenders.size());
    for (const auto& contender : contenders) {
        nodes.push_back({path + "/" + contender.name, recipes::path_in_queue(path, contender.twin)});
    }
    for (const auto& name : names) {
        if (!wire::is_twin(name) || !queue.owners_of(name).empty()) continue;
        const auto orphan = fmt::format("{}/{}", path, name);
        const auto [error] = co_await owner.remove(orphan, kAsValue);
        throw_unless_raced(error);
    }
    co_return nodes;
}

constexpr std::string_view kNamedMark = "-0000-0";  // no random UUID has version 0

/// With which the uuid of the worker's nodes begins.
std::string tag_of(const std::string& name) {
    return fmt::format("{:08x}{}", ::crc32_z(0, reinterpret_cast<const Bytef*>(name.data()), name.size()), kNamedMark);
}

/// 0.6.0 has not tagged its nodes, so there the data decide.
asio::awaitable<std::vector<ContenderNodes>> contenders_of(client::Handle owner, std::string path, WorkerName worker) {
    constexpr std::size_t kUuidAt = 3, kMarkAt = 8;
    const auto all = co_await own_contenders(owner, path);
    std::vector<ContenderNodes> own;
    for (const auto& nodes : all) {
        const auto name = znode::base_name(nodes.contender);
        const bool is_named = name.find(kNamedMark) == kUuidAt + kMarkAt;
        if (is_named && !(worker && name.substr(kUuidAt).starts_with(tag_of(*worker)))) continue;
        if (worker) {
            const auto [error, node] = co_await owner.get(nodes.contender, kAsValue);
            if (error != client::Errc::kNoNode) recipes::throw_if(error);
            if (error || node.data != *worker) continue;
        }
        own.push_back(nodes);
    }
    co_return own;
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
        error = refused;
    }
    throw_unless_raced(error);
    co_return std::nullopt;
}

}  // namespace

asio::awaitable<LockClaim> LockClaim::enter(client::Handle owner, std::string path, recipes::Purpose purpose,
                                            WorkerName worker, recipes::LockOptions options) {
    client::Created created;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await contenders_of(owner, path, worker);
        if (own.empty()) {
            created = co_await create_contender(owner, path, purpose, worker, options);
        } else if (own.size() > 1) {
            // Requests at two members have each created one. The later node cannot be granted while the first exists.
            client::Multi removal;
            add_removal(removal.check(own.front().contender), own.back());
            const auto [error, results] = co_await owner.multi(removal, kAsValue);
            throw_unless_raced(error);
        } else {
            if (own.front().contender == created.path) co_return LockClaim(created);
            const auto stat = co_await raise_aversion(owner, own.front().contender);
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

asio::awaitable<void> LockClaim::leave(client::Handle owner) const {
    const auto stat = co_await owner.exists(node());
    if (!stat || stat->aversion != node_.stat.aversion) co_return;
    const std::string path(znode::parent_path(node()));
    if (stat->aversion != 0) {
        const auto place = co_await recipes::read_place(owner, path, std::string(znode::base_name(node())));
        if (place.blocker.empty()) co_return;
    }
    co_await release_lock(owner, path, token());
}

asio::awaitable<WaitEnded> end_wait(client::Handle owner, std::string path, WorkerName worker) {
    auto outcome = WaitEnded::kNoNode;
    co_await owner.sync(path);
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await contenders_of(owner, path, worker);
        if (own.empty() && (worker || outcome == WaitEnded::kYes)) co_return outcome;
        const std::string name(own.empty() ? "" : znode::base_name(own.back().contender));
        const auto place = co_await recipes::read_place(owner, path, name);
        if (own.empty()) {  // a caller that names no worker may mean the one that holds
            const auto all = co_await own_contenders(owner, path);
            co_return !all.empty() && znode::base_name(all.front().contender) == place.holder ? WaitEnded::kHolds
                                                                                              : outcome;
        }
        if (place.state == wire::Place::State::kGone) continue;
        if (place.blocker.empty()) co_return WaitEnded::kHolds;
        outcome = WaitEnded::kYes;
        client::Multi removal;
        add_removal(removal.check(recipes::child_of(path, place.blocker)), own.back());
        const auto [error, results] = co_await owner.multi(removal, kAsValue);
        throw_unless_raced(error);
    }
    recipes::fail(client::Errc::kConnectionLoss);
}

asio::awaitable<bool> release_lock(client::Handle owner, std::string path, Zxid token) {
    bool found = false;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await own_contenders(owner, path);
        client::Multi removal;
        for (const auto& nodes : own) {
            const auto stat = co_await owner.exists(nodes.contender);
            if (!stat || stat->czxid != token) continue;
            add_removal(removal, nodes);
            break;
        }
        if (removal.empty() && attempt > 0) co_return found;
        if (removal.empty()) {
            co_await owner.sync(path);
            continue;
        }
        found = true;
        const auto [error, results] = co_await owner.multi(removal, kAsValue);
        if (!error) co_return true;
        throw_unless_raced(error);
    }
    recipes::fail(client::Errc::kConnectionLoss);
}

}  // namespace zabd::admin
