#include "ops/subtree/subtree.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "ops/subtree/counters.hpp"
#include "recipes/subtree/removal.hpp"
#include "wire/hidden_digests.hpp"
#include "znode/path.hpp"

#include <boost/asio/this_coro.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace zabd::ops::subtree {
namespace {

namespace asio = boost::asio;
using client::Errc;
using client::kAsValue;

Failure concurrent_change(const std::string& path, std::string effect = {}) {
    return {Errc::kBadVersion, path, fmt::format("somebody else has changed {} meanwhile", path), std::move(effect)};
}

/// Afterwards reads show all writes that were acknowledged before.
asio::awaitable<void> catch_up(Tree& tree, std::string path) {
    const auto [error] = co_await tree.writer().sync(path, kAsValue);
    if (error) throw Failure{error, path};
}

asio::awaitable<FoundNode> look_up_one(Tree& tree, std::string path) {
    std::vector<std::string> paths(1, path);
    auto found = co_await tree.look_up(std::move(paths));
    co_return std::move(found.at(0));
}

bool exists(const FoundNode& node, const std::string& effect = {}) {
    if (node.error == Errc::kNoNode) return false;
    if (node.error && node.error != Errc::kNoAuth) throw Failure{node.error, node.path, "", effect};
    return true;
}

void require(const FoundNode& node, const Condition& condition = {}) {
    if (node.error) throw Failure{node.error, node.path};
    if (condition.czxid && condition.czxid != node.stat.czxid) throw concurrent_change(node.path);
}

/// A move creates every copy first, and then deletes a node only if it is still the one that was copied:
/// 1. Its version shows a write, and NotEmpty shows a new child.
/// 2. If it was deleted and created again, it may have the same version. Its parent's count of creations shows that.
/// 3. The root's parent may be busy, or closed to the caller. A pin guards the root instead: nobody can replace the
/// root
///    without deleting the pin. After a lost connection the pin stays until the session ends, so the caller chooses.
class Relocator {
public:
    Relocator(Tree& tree, const Relocation& wanted) : tree_(tree), wanted_(wanted) {}

    asio::awaitable<Written> run() {
        co_await read();
        if (wanted_.moves && !wanted_.in_parts && cut(0, steps()).end() != steps())
            throw Failure{Errc::kRequestTooLarge, wanted_.from, "this is too much for one transaction"};
        std::exception_ptr failure;
        try {
            if (!pin_.empty()) co_await pin();
            co_await write();
            co_await advance_counters();
            co_return written_;
        } catch (...) {
            if (pin_.empty()) throw;
            failure = std::current_exception();
        }
        co_await asio::this_coro::reset_cancellation_state();
        co_await tree_.writer().remove(pin_, kAsValue);
        std::rethrow_exception(failure);
    }

private:
    asio::awaitable<void> read() {
        co_await catch_up(tree_, wanted_.from);
        const auto parent = co_await look_up_one(tree_, parent_of(wanted_.from));
        auto nodes = co_await tree_.read(wanted_.from);
        require(nodes.at(0), {.czxid = wanted_.czxid});
        const auto target = co_await look_up_one(tree_, wanted_.to);
        if (exists(target)) throw Failure{Errc::kNodeExists, target.path};
        const auto place = co_await look_up_one(tree_, parent_of(wanted_.to));
        if (!exists(place)) throw Failure{place.error, place.path};
        for (auto& node : nodes)
            if (node.error != Errc::kNoNode) add_copy(std::move(node));
        if (!wanted_.moves) co_return;
        // The server would delete an empty container once it has lost its pin.
        if (!wanted_.pin.empty() && (copies_.size() > 1 || copies_[0].kind != znode::Kind::kContainer)) {
            pin_ = wanted_.from + "/" + wanted_.pin;
        } else {
            require(parent);
            counts_[parent.path] = creations_of(parent.stat) + (parent.path == place.path ? 1 : 0);
        }
    }

    void add_copy(FoundNode node) {
        require(node);
        const auto path = node.path;
        if (node.kind == znode::Kind::kEphemeral) {
            if (wanted_.moves || copies_.empty())
                throw Failure{Errc::kNoChildrenForEphemerals, path, path + " is ephemeral: it belongs to its session"};
            ++written_.ephemerals;
            return;
        }
        if (wire::hides_digests(node.acl))
            throw Failure{Errc::kNoAuth, path, path + ": copying the digests in its ACL needs the admin permission"};
        if (wanted_.moves) counts_[path] = creations_of(node.stat);
        node.counter = creations_of(node.stat);
        node.path.replace(0, wanted_.from.size(), wanted_.to);
        copies_.push_back(std::move(node));
    }

    /// If the root's ACL forbids creating or deleting a pin, the root goes without one.
    asio::awaitable<void> pin() {
        const auto& root = copies_[0];
        const auto only_adds = [](const wire::Acl& entry) {
            return (entry.permissions & (wire::kCreate | wire::kDelete)) == wire::kCreate;
        };
        if (std::ranges::any_of(root.acl, only_adds)) co_return pin_.clear();
        const client::CreateOptions options{.mode = client::CreateMode::kEphemeral};
        const auto [error, created] = co_await tree_.writer().create(pin_, "", options, kAsValue);
        if (error == Errc::kNoAuth) co_return pin_.clear();
        if (error && error != Errc::kNoNode) throw Failure{error, pin_};
        ++counts_[wanted_.from];
        const auto now = co_await look_up_one(tree_, wanted_.from);
        if (!exists(now) || now.stat.mzxid != root.stat.mzxid) throw concurrent_change(wanted_.from);
    }

    asio::awaitable<void> write() {
        const auto count = copies_.size();
        for (std::size_t done = 0; done < steps();) {
            auto part = cut(done, steps());
            const bool whole = done == 0 && part.end() == steps();
            if (!whole && done < count && part.end() > count) part = cut(done, count);
            const auto outcome = co_await part.commit(tree_.writer());
            if (outcome.error) throw stopped(outcome, done, part.end() - done);
            for (const auto& parent : part.parents_checked()) ++counts_[parent];
            done = part.end();
            written_.nodes = std::min(done, count);
        }
    }

    asio::awaitable<void> advance_counters() {
        NeededCounters counters(wanted_.to);
        for (const auto& copy : copies_) counters.add(copy);
        CounterAdvancer advancer(tree_);
        const std::string effect = wanted_.moves ? "all nodes were moved" : "all nodes were copied";
        co_await advancer.advance(counters.take_all(), effect);
        written_.counters_warning = advancer.warning();
    }

    [[nodiscard]] Failure stopped(const Transaction::Outcome& failed, std::size_t done, std::size_t tried) const {
        const auto count = copies_.size();
        auto effect = fmt::format("{} of {} nodes were copied to {}", written_.nodes, count, wanted_.to);
        if (wanted_.moves)
            effect += done > count ? fmt::format(", and {} were deleted", done - count) : ", and nothing was deleted";
        const auto stop = failed.failure(done, tried, effect);
        const bool raced =
            stop.error == Errc::kBadVersion || stop.error == Errc::kNotEmpty || stop.error == Errc::kNoNode;
        return raced ? concurrent_change(stop.path == pin_ ? wanted_.from : stop.path, stop.effect) : stop;
    }

    [[nodiscard]] Transaction cut(std::size_t begin, std::size_t end) const {
        return Transaction::cut(begin, end, tree_.bounds(), [&](std::size_t step, Transaction& part) {
            if (step < copies_.size()) return add_create(part, copies_[step]);
            if (step == std::max(begin, copies_.size())) {
                part.check(wanted_.from, {.czxid = copies_[0].stat.czxid});
                if (!pin_.empty()) part.check(pin_);
            }
            const auto& copy = copies_[steps() - 1 - step];
            const auto path = wanted_.from + copy.path.substr(wanted_.to.size());
            if (begin != 0) part.check(copy.path);
            if (path == wanted_.from && !pin_.empty()) part.remove(pin_);
            part.remove(path, {copy.stat.version, copy.stat.czxid});
            // All ancestors, because a parent that was replaced may have the same count again.
            for (auto up = parent_of(path); counts_.contains(up) && !part.parents_checked().contains(up);
                 up = parent_of(up))
                part.check_creations(up, znode::sequence_suffix(static_cast<std::int32_t>(counts_.at(up))));
        });
    }

    [[nodiscard]] std::size_t steps() const { return copies_.size() * (wanted_.moves ? 2 : 1); }
    static std::string parent_of(std::string_view path) { return std::string(znode::parent_path(path)); }

    Tree& tree_;
    const Relocation& wanted_;
    std::vector<FoundNode> copies_;               // with their new paths, and the stats of their sources
    std::map<std::string, std::int64_t> counts_;  // of creations, as the next transaction that deletes must find them
    std::string pin_;                             // its path
    Written written_;
};

class Importer {
public:
    Importer(Tree& tree, std::vector<ExportedNode> nodes, Existing existing, Written& written)
        : tree_(tree), nodes_(std::move(nodes)), plans_(nodes_.size()), existing_(existing), written_(written) {}

    asio::awaitable<void> run() {
        co_await plan(0, nodes_.size());
        auto bounds = tree_.bounds();
        for (std::size_t done = 0; done < nodes_.size();) {
            const auto part = Transaction::cut(done, nodes_.size(), bounds, std::bind_front(&Importer::add, this));
            const auto outcome = co_await part.commit(tree_.writer());
            if (outcome.error == Errc::kNodeExists && !plans_[outcome.step].exists) {  // a race, or a repeated line
                plan_existing(outcome.step, {});
                co_await plan(outcome.step + 1, part.end());
                continue;
            }
            if (outcome.error == Errc::kConnectionLoss) {
                const bool retry = co_await part.shrink_after_loss(tree_.writer(), done, bounds);
                if (retry) continue;
            }
            if (outcome.error) throw outcome.failure(written_.nodes, part.size(), effect());
            for (; done < part.end(); ++done)
                ++(plans_[done].exists && !overwrites() ? written_.skipped : written_.nodes);
        }
        for (std::size_t i = 0; i < nodes_.size() && overwrites(); ++i) {  // a transaction cannot set an ACL
            if (!plans_[i].acl_differs) continue;
            const auto& node = nodes_[i];
            const auto [error, stat] = co_await tree_.writer().set_acl(node.path, node.acl, kAsValue);
            if (error) throw Failure{error, node.path, "", effect() + ", but not the ACLs from this node on"};
            if (node.lacks_acl) ++written_.opened;
        }
    }

private:
    struct Plan {
        bool exists = false;
        bool acl_differs = false;
    };

    asio::awaitable<void> plan(std::size_t begin, std::size_t end) {
        constexpr std::size_t kSlice = 256;
        std::set<std::string_view> missing;  // so their children need no look-up
        while (begin < end) {
            std::vector<std::string> paths;
            std::vector<std::size_t> asked;
            for (; begin < end && paths.size() < kSlice; ++begin) {
                const auto& path = nodes_[begin].path;
                if (missing.contains(znode::parent_path(path))) {
                    missing.insert(path);
                } else {
                    paths.push_back(path);
                    asked.push_back(begin);
                }
            }
            const auto found = co_await tree_.look_up(std::move(paths));
            for (std::size_t i = 0; i < asked.size(); ++i) {
                if (exists(found[i], written_.nodes == 0 ? "" : effect())) {
                    plan_existing(asked[i], found[i].acl);
                } else {
                    missing.insert(nodes_[asked[i]].path);
                }
            }
        }
    }

    void plan_existing(std::size_t index, const wire::AclList& acl) {
        const auto& node = nodes_[index];
        if (existing_ == Existing::kFail && node.path != znode::kRootPath)
            throw Failure{Errc::kNodeExists, node.path, "", written_.nodes == 0 ? "" : effect()};
        plans_[index] = {.exists = true, .acl_differs = acl != node.acl};
    }

    void add(std::size_t step, Transaction& part) const {
        if (!plans_[step].exists) return add_create(part, nodes_[step]);
        if (overwrites() && !nodes_[step].lacks_data) part.set(nodes_[step].path, nodes_[step].data);
    }

    [[nodiscard]] bool overwrites() const { return existing_ == Existing::kOverwrite; }
    [[nodiscard]] std::string effect() const { return fmt::format("{} nodes were imported", written_.nodes); }

    Tree& tree_;
    std::vector<ExportedNode> nodes_;
    std::vector<Plan> plans_;  // one for each node
    Existing existing_;
    Written& written_;
};

}  // namespace

std::optional<std::string> Written::warning() const {
    if (opened == 0) return std::nullopt;
    return fmt::format("{} existing nodes are now open to everybody, because their lines have no \"acl\"", opened);
}

asio::awaitable<Written> relocate(Tree& tree, const Relocation& wanted) {
    Relocator relocator(tree, wanted);
    co_return co_await relocator.run();
}

asio::awaitable<void> import_nodes(Tree& tree, std::vector<ExportedNode> nodes, Existing existing, Written& written) {
    written.ephemerals += std::erase_if(nodes, [](const auto& node) { return node.kind == znode::Kind::kEphemeral; });
    if (nodes.empty()) co_return;
    if (written.nodes == 0) co_await catch_up(tree, nodes[0].path);
    Importer importer(tree, std::move(nodes), existing, written);
    co_await importer.run();
}

asio::awaitable<std::size_t> remove_all(Tree& tree, std::string root, Condition condition) {
    co_await catch_up(tree, root);
    auto paths = co_await tree.list(root);
    if (condition.czxid) {  // after the listing, so that the list is not that of a later node
        const auto now = co_await look_up_one(tree, root);
        require(now, condition);
    }
    co_return co_await recipes::subtree::remove_listed(tree.writer(), std::move(paths), condition, tree.bounds());
}

}  // namespace zabd::ops::subtree
