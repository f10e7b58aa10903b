#include "ops/subtree/import.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "wire/disposable.hpp"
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

/// Inherited ACLs make a transaction larger than its request.
bool may_be_too_large(const boost::system::error_code& error) {
    return error == Errc::kConnectionLoss || error == Errc::kRequestTooLarge || error == Errc::kMarshallingError;
}

class Importer {
public:
    Importer(Tree& tree, std::vector<ExportedNode> nodes, Existing existing, Written& written)
        : tree_(tree), nodes_(std::move(nodes)), plans_(nodes_.size()), existing_(existing), written_(written) {}

    asio::awaitable<void> run() {
        co_await plan(0, nodes_.size());
        auto bounds = tree_.bounds;
        for (std::size_t done = 0; done < nodes_.size();) {
            const auto part = Transaction::cut(done, nodes_.size(), bounds, std::bind_front(&Importer::add, this));
            const auto outcome = co_await part.commit(tree_.client);
            if (outcome.error == Errc::kNodeExists && !plans_[outcome.step].exists) {  // a race, or a repeated line
                plan_existing(outcome.step, {.path = outcome.path});
                co_await plan(outcome.step + 1, part.end());
                continue;
            }
            if (may_be_too_large(outcome.error)) {
                const bool retry = co_await part.shrink_after_loss(tree_.client, done, bounds);
                if (retry) continue;
            }
            if (outcome.error) throw outcome.failure(written_.nodes, part.size(), effect());
            for (; done < part.end(); ++done)
                ++(plans_[done].exists && !plans_[done].overwrites ? written_.skipped : written_.nodes);
        }
        for (std::size_t i = 0; i < nodes_.size(); ++i) {  // a transaction cannot set an ACL
            if (!plans_[i].overwrites || !plans_[i].acl_differs) continue;
            const auto& node = nodes_[i];
            if (node.lacks_acl) {
                ++written_.acls_kept;
                continue;
            }
            const auto [error, stat] = co_await tree_.client.set_acl(node.path, node.acl, kAsValue);
            if (error) throw Failure{error, node.path, "", effect() + ", but not the ACLs from this node on"};
        }
    }

private:
    struct Plan {
        bool exists = false;
        bool overwrites = false;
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
            const auto found = co_await look_up(tree_.client, std::move(paths));
            for (std::size_t i = 0; i < asked.size(); ++i) {
                if (exists(found[i], written_.nodes == 0 ? "" : effect())) {
                    plan_existing(asked[i], found[i]);
                } else {
                    missing.insert(nodes_[asked[i]].path);
                }
            }
        }
    }

    void plan_existing(std::size_t index, const LookedUp& found) {
        const auto& node = nodes_[index];
        if (existing_ == Existing::kFail && node.path != znode::kRootPath)
            throw Failure{Errc::kNodeExists, node.path, "", written_.nodes == 0 ? "" : effect()};
        const auto& wanted = node.lacks_acl ? client::open_acl() : node.acl;  // which an old export has omitted
        // Without its digests, the exported ACL would lock the owner out.
        plans_[index] = {.exists = true,
                         .overwrites = overwrites(existing_, found.stat),
                         .acl_differs = found.acl != wanted && !wire::hides_digests(node.acl)};
    }

    void add(std::size_t step, Transaction& part) const {
        if (!plans_[step].exists) return add_create(part, nodes_[step]);
        if (plans_[step].overwrites && !nodes_[step].lacks_data) part.set(nodes_[step].path, nodes_[step].data);
    }

    [[nodiscard]] std::string effect() const { return fmt::format("{} nodes were imported", written_.nodes); }

    Tree& tree_;
    std::vector<ExportedNode> nodes_;
    std::vector<Plan> plans_;  // one for each node
    Existing existing_;
    Written& written_;
};

}  // namespace

bool overwrites(Existing existing, const wire::Stat& found) {
    return existing == Existing::kOverwrite || wire::is_disposable(found);
}

asio::awaitable<void> import_nodes(Tree& tree, std::vector<ExportedNode> nodes, Existing existing, Written& written) {
    written.ephemerals += std::erase_if(nodes, [](const auto& node) { return node.kind == znode::Kind::kEphemeral; });
    for (const auto& node : nodes) written.acls_without_digests += wire::hides_digests(node.acl) ? 1 : 0;
    if (nodes.empty()) co_return;
    if (written.nodes == 0) co_await catch_up(tree.client, nodes[0].path);
    Importer importer(tree, std::move(nodes), existing, written);
    co_await importer.run();
}

}  // namespace zabd::ops::subtree
