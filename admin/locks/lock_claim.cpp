#include "admin/locks/lock_claim.hpp"

#include "admin/parents.hpp"
#include "base/assert.hpp"
#include "client/as_value.hpp"
#include "client/random_id.hpp"
#include "client/types.hpp"
#include "recipes/contenders.hpp"
#include "znode/path.hpp"

#include <boost/system/system_error.hpp>
#include <fmt/format.h>

#include <initializer_list>
#include <vector>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;
using client::kAsValue;

/// Of a step that is repeated when a visit at another member takes the connection away, or the queue changes under it.
constexpr int kClaimAttemptsMax = 16;

void throw_unless_among(const boost::system::error_code& error, std::initializer_list<client::Errc> expected) {
    for (const auto code : expected)
        if (error == code) return;
    if (error) throw boost::system::system_error(error);
}

[[noreturn]] void throw_out_of_attempts() {
    throw boost::system::system_error(make_error_code(client::Errc::kConnectionLoss));
}

/// The contenders among these children of `path`, in the order of the queue.
asio::awaitable<std::vector<recipes::Contender>> in_queue_order(client::Handle client, std::string path,
                                                                std::vector<std::string> names) {
    auto contenders = recipes::parse_contenders(names);
    if (recipes::numbers_tell_order(contenders)) co_return contenders;
    std::vector<recipes::Contender> present;
    for (auto& contender : contenders) {
        const auto node = path + "/" + contender.name;
        const auto stat = co_await client.exists(node);
        if (!stat) continue;
        contender.czxid = stat->czxid;
        present.push_back(std::move(contender));
    }
    recipes::order_by_czxid(present);
    co_return present;
}

/// The session's nodes in the queue, in order. Deletes twins whose nodes somebody has deleted, which would hold up kazoo.
asio::awaitable<std::vector<LockClaim::Nodes>> own_contenders(client::Handle owner, std::string path) {
    co_await owner.sync(path);  // under a ZooKeeper leader, a reconnect does not wait for the session's earlier writes
    const auto ephemerals = co_await owner.ephemerals(path);
    std::vector<std::string> names;
    for (const auto& ephemeral : ephemerals)
        if (znode::parent_path(ephemeral) == path) names.emplace_back(znode::base_name(ephemeral));
    const auto contenders = co_await in_queue_order(owner, path, names);
    std::vector<LockClaim::Nodes> nodes;
    nodes.reserve(contenders.size());
    for (const auto& contender : contenders) {
        nodes.push_back({path + "/" + contender.name, contender.twin.empty() ? "" : path + "/" + contender.twin});
        std::erase(names, contender.twin);
    }
    for (const auto& name : names) {
        if (!recipes::is_twin(name)) continue;
        const auto orphan = path + "/" + name;
        const auto [error] = co_await owner.remove(orphan, kAsValue);
        throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    }
    co_return nodes;
}

client::Multi& add_removal(client::Multi& multi, const LockClaim::Nodes& nodes) {
    multi.remove(nodes.contender);
    return nodes.twin.empty() ? multi : multi.remove(nodes.twin);
}

/// The new contender's path. Empty: look again, because the reply was lost or the parents had to be created first.
/// nullopt: the sequence counter is exhausted.
asio::awaitable<std::optional<std::string>> create_contender(client::Handle owner, LockClaim::Wanted wanted) {
    auto guid = client::random_id();
    for (const std::size_t end : {20, 16, 12, 8}) guid.insert(end, 1, '-');
    const auto purpose = wanted.election ? recipes::Purpose::kLatch : recipes::Purpose::kLock;
    const auto name = [&](std::string_view prefix, std::string_view base) {
        return fmt::format("{}/{}_c_{}-{}", wanted.path, prefix, guid, base);
    };
    const auto contender = name("", recipes::base_name(recipes::Flavor::kCurator, purpose));
    client::Multi creation;
    creation.create(contender, wanted.identifier, {.mode = client::CreateMode::kEphemeralSequential});
    creation.create(name(client::kTwinPrefix, recipes::new_twin_name(purpose)), wanted.identifier,
                    {.mode = client::CreateMode::kEphemeral});
    auto [error, results] = co_await owner.multi(creation, kAsValue);
    if (!error) co_return std::move(results.at(0).path);
    if (error == client::Errc::kBadArguments) co_return std::nullopt;
    if (error == client::Errc::kNoNode)
        error = co_await create_ancestors(owner, contender, client::CreateMode::kContainer);
    throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    co_return std::string();
}

/// See recipes::fitting_twin(). False: the twin did not fit, so look again.
asio::awaitable<bool> fit_twin(client::Handle owner, const LockClaim::Wanted& wanted, const LockClaim::Nodes& own) {
    auto [unlisted, children] = co_await owner.children(wanted.path, kAsValue);
    throw_unless_among(unlisted, {client::Errc::kNoNode});
    const auto queue = co_await in_queue_order(owner, wanted.path, std::move(children.names));
    const auto place = recipes::place_of(queue, znode::base_name(own.contender));
    if (!place || own.twin.empty()) co_return true;
    const auto twin = recipes::fitting_twin(queue, *place);
    if (twin == znode::base_name(own.twin)) co_return true;
    client::Multi replacement;
    replacement.remove(own.twin);
    if (!twin.empty())
        replacement.create(wanted.path + "/" + twin, wanted.identifier, {.mode = client::CreateMode::kEphemeral});
    const auto [error, results] = co_await owner.multi(replacement, kAsValue);
    throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    co_return false;
}

/// Sets the ACL that the node has, and returns its new version. nullopt: look again.
asio::awaitable<std::optional<std::int32_t>> raise_aversion(client::Handle owner, std::string node) {
    auto [error, found] = co_await owner.get_acl(node, kAsValue);
    if (!error) {
        const auto [refused, stat] = co_await owner.set_acl(node, found.acl, kAsValue);
        if (!refused) co_return stat.aversion;
        error = refused;
    }
    throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    co_return std::nullopt;
}

}  // namespace

asio::awaitable<std::optional<LockClaim>> LockClaim::enter(client::Handle owner, Wanted wanted) {
    std::optional<std::string> created;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await own_contenders(owner, wanted.path);
        if (own.empty()) {
            created = co_await create_contender(owner, wanted);
            if (!created) co_return std::nullopt;
        } else if (own.size() > 1) {
            // Requests at two members have each created one. The later node cannot be granted while the first exists.
            client::Multi removal;
            add_removal(removal.check(own.front().contender), own.back());
            const auto [error, results] = co_await owner.multi(removal, kAsValue);
            throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
        } else {
            const bool fits = co_await fit_twin(owner, wanted, own.front());
            if (!fits) continue;
            if (own.front().contender == created) co_return LockClaim(own.front(), 0);
            const auto aversion = co_await raise_aversion(owner, own.front().contender);
            if (aversion) co_return LockClaim(own.front(), *aversion);
        }
    }
    throw_out_of_attempts();
}

asio::awaitable<LockClaim::Standing> LockClaim::look(client::Handle client, client::Watch& watch) {
    const std::string path(znode::parent_path(node()));
    const client::ReadOptions watched{.watch = &watch};
    for (;;) {
        auto [error, children] = co_await client.children(path, kAsValue);
        throw_unless_among(error, {client::Errc::kNoNode});
        const auto queue = co_await in_queue_order(client, path, std::move(children.names));
        const auto place = recipes::place_of(queue, znode::base_name(node()));
        if (!place) co_return Standing::kGone;
        if (queue[*place].twin.empty()) nodes_.twin.clear();
        holder_ = path + "/" + queue.front().name;
        const auto* blocker = recipes::blocker_of(queue, *place);
        blocker_ = blocker ? path + "/" + blocker->name : "";
        if (recipes::mixes_blind_dialects(queue)) co_return Standing::kMixed;
        if (!blocker) co_return Standing::kFirst;
        const auto before = co_await client.exists(blocker_, watched);
        const auto own = co_await client.exists(node(), watched);
        if (before && own) co_return Standing::kBehind;
    }
}

asio::awaitable<std::optional<Zxid>> LockClaim::token(client::Handle client) const {
    ZABD_ASSERT(!holder_.empty() && blocker_.empty());
    const auto stat = co_await client.exists(node());
    if (!stat) co_return std::nullopt;
    co_return stat->czxid;
}

asio::awaitable<bool> LockClaim::give_up(client::Handle client) const {
    if (blocker_.empty()) co_return true;
    const client::ReadOptions latest{.linearizable = true};
    const auto stat = co_await client.exists(node(), latest);
    if (!stat || stat->aversion != aversion_) co_return true;
    client::Multi removal;
    add_removal(removal.check(blocker_), nodes_);
    const auto [error, results] = co_await client.multi(removal, kAsValue);
    throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    co_return !error;
}

asio::awaitable<bool> release_lock(client::Handle owner, std::string path, std::optional<Zxid> token) {
    bool found = false;
    for (int attempt = 0; attempt < kClaimAttemptsMax; ++attempt) {
        const auto own = co_await own_contenders(owner, path);
        client::Multi removal;
        for (const auto& nodes : own) {
            const auto stat = co_await owner.exists(nodes.contender);
            if (stat && stat->czxid == token.value_or(stat->czxid)) add_removal(removal, nodes);
        }
        if (removal.empty()) co_return found;
        found = true;
        const auto [error, results] = co_await owner.multi(removal, kAsValue);
        if (!error) co_return true;
        throw_unless_among(error, {client::Errc::kNoNode, client::Errc::kConnectionLoss});
    }
    throw_out_of_attempts();
}

}  // namespace zabd::admin
