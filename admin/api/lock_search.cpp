#include "admin/api/lock_search.hpp"

#include "admin/api/tree_reads.hpp"
#include "admin/ask.hpp"
#include "base/number.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace zabd::admin {
namespace {

namespace asio = boost::asio;

constexpr std::size_t kLookedAtPerQuery = 1000;

LockNode lock_node_of(core::NodeView&& node) {
    LockNode seen{.path = std::move(node.path)};
    if (!node.readable) return seen;
    if (node.kind == znode::Kind::kEphemeral) seen.session = SessionId{node.stat.ephemeral_owner};
    seen.czxid = node.stat.czxid;
    seen.ctime_ms = node.stat.ctime;
    return seen;
}

std::map<std::string, std::size_t> limits_in(const std::map<std::string, NodePreview>& nodes) {
    std::map<std::string, std::size_t> limits;
    for (const auto& [path, node] : nodes) {
        if (const auto limit = parse_number<std::size_t>(node.data.value_or(""))) limits.emplace(path, *limit);
    }
    return limits;
}

/// Uses queries and no TreeReader: an open view of the locks must not use up the rates of their owners.
class LockSearch {
public:
    LockSearch(server::Queries& queries, const Caller& caller, std::string below)
        : queries_(queries), who_(caller.identities), below_(std::move(below)) {}

    asio::awaitable<FoundLocks> run(std::size_t queues_max) {
        auto query = [path = below_, who = who_](server::QueryContext& context) {
            return context.core().inspect().node(path, who);
        };
        const auto top = co_await ask(queries_, std::move(query));
        found_.error = top.error;
        if (top.error != wire::ErrorCode::kOk) co_return std::move(found_);
        co_await scan_ephemerals();
        co_await scan_parents(queues_max);
        const auto markers = co_await preview_nodes(queries_, who_, finder_.markers_wanted());
        for (const auto& [path, node] : markers) finder_.add({.path = path});
        const auto limits = co_await preview_nodes(queries_, who_, finder_.limits_wanted());
        found_.locks = finder_.find(limits_in(limits));
        std::ranges::stable_partition(found_.locks, [](const LockView& lock) { return lock.kind != LockKind::kQueue; });
        co_return std::move(found_);
    }

private:
    /// Service registries have many ephemerals whose names are only an id. They must not crowd the others out.
    asio::awaitable<void> scan_ephemerals() {
        std::size_t ids = 0;
        std::size_t others = 0;
        std::optional next = core::kFirstEphemeral;
        while (next) {
            auto query = [who = who_, from = *next](server::QueryContext& context) {
                return context.core().inspect().ephemerals_named(is_recipe_name, from, kLookedAtPerQuery, who);
            };
            auto slice = co_await ask(queries_, std::move(query));
            found_.looked_at += slice.looked_at;
            next = slice.next;
            for (auto& node : slice.nodes) {
                if (!znode::is_at_or_below(znode::parent_path(node.path), below_)) continue;
                if (++(is_id(znode::base_name(node.path)) ? ids : others) > FoundLocks::kContendersMax) {
                    found_.complete = false;
                } else {
                    finder_.add(lock_node_of(std::move(node)));
                }
            }
        }
    }

    asio::awaitable<void> scan_parents(std::size_t queues_max) {
        std::map<std::string, std::size_t> parents;  // and how many children they have
        for (std::optional next = znode::Slot{0}; next;) {
            auto query = [who = who_, from = *next](server::QueryContext& context) {
                return context.core().inspect().parents_of_named(is_persistent_recipe_name, from, kLookedAtPerQuery,
                                                                 who);
            };
            auto slice = co_await ask(queries_, std::move(query));
            found_.looked_at += slice.looked_at;
            next = slice.next;
            for (auto& node : slice.nodes) {
                if (!znode::is_at_or_below(node.path, below_)) continue;
                parents.emplace(std::move(node.path), static_cast<std::size_t>(node.stat.num_children));
                if (parents.size() <= queues_max) continue;
                parents.erase(std::prev(parents.end()));
                ++found_.queues_unlisted;
            }
        }
        for (const auto& [path, children] : parents) {
            const auto listed = co_await scan_children(path, FoundLocks::kEntriesMax / parents.size());
            if (listed) finder_.set_unlisted(path, children - std::min(children, *listed));
        }
    }

    /// Returns how many it has listed, if there are more. Ephemerals have been seen already.
    asio::awaitable<std::optional<std::size_t>> scan_children(std::string path, std::size_t max) {
        std::size_t listed = 0;
        core::WalkQuery query{.below = std::move(path)};
        do {
            query.nodes_max = std::min(kSliceNodes, max - listed);
            auto walk = [query, who = who_](server::QueryContext& context) {
                return context.core().inspect().walk(query, who);
            };
            auto slice = co_await ask(queries_, std::move(walk));
            listed += slice.nodes.size();
            query.cursor = std::move(slice.next);
            for (auto& node : slice.nodes)
                if (node.kind != znode::Kind::kEphemeral) finder_.add(lock_node_of(std::move(node)));
        } while (!query.cursor.empty() && listed < max);
        found_.looked_at += listed;
        co_return query.cursor.empty() ? std::nullopt : std::optional(listed);
    }

    server::Queries& queries_;
    const std::vector<wire::Id> who_;
    const std::string below_;
    LockFinder finder_;
    FoundLocks found_;
};

}  // namespace

asio::awaitable<FoundLocks> search_locks(server::Queries& queries, Caller caller, std::string below,
                                         std::size_t queues_max) {
    LockSearch search(queries, caller, std::move(below));
    co_return co_await search.run(queues_max);
}

asio::awaitable<std::map<std::string, NodePreview>> preview_nodes(server::Queries& queries, std::vector<wire::Id> who,
                                                                  std::vector<std::string> paths) {
    constexpr std::ptrdiff_t kPreviewsPerQuery = 200;
    std::map<std::string, NodePreview> all;
    for (auto begin = paths.begin(); begin != paths.end();) {
        const auto end = begin + std::min(kPreviewsPerQuery, paths.end() - begin);
        auto query = [who, some = std::vector(begin, end)](server::QueryContext& context) {
            std::map<std::string, NodePreview> found;
            for (const auto& path : some) {
                const auto answer = context.core().inspect().node(path, who);
                if (answer.error != wire::ErrorCode::kOk && answer.error != wire::ErrorCode::kNoAuth) continue;
                auto& node = found[path];
                if (!answer.node.readable) continue;
                if (!answer.node.data.null()) node.data = answer.node.data.view().substr(0, NodePreview::kBytesMax);
                node.first_in_line_since = context.core().inspect().first_in_line_since(path);
            }
            return found;
        };
        auto found = co_await ask(queries, std::move(query));
        all.merge(found);
        begin = end;
    }
    co_return all;
}

}  // namespace zabd::admin
