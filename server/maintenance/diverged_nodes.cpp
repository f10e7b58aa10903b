#include "server/maintenance/diverged_nodes.hpp"

#include "base/text.hpp"

#include <spdlog/spdlog.h>

#include <unordered_set>

namespace zabd::server {
namespace {

class DivergedNodes {
public:
    explicit DivergedNodes(const core::ImportedState& former) : tree_(former.state().tree), zxid_(former.zxid()) {}

    void compare(const core::NodeView& right) {
        const auto* node = tree_.find(right.path);
        if (node != nullptr) seen_.insert(node);
        if (right.stat.czxid > zxid_ || right.path.starts_with("/zookeeper/")) return;
        if (node == nullptr) return add(right.path, "missing");
        if (right.stat.pzxid <= zxid_ && node->child_count() != 0) settled_parents_.push_back(node);
        if (right.stat.mzxid > zxid_) return;
        if (node->data.view() != right.data.view()) return add(right.path, "data");
        const auto written = [](const wire::Stat& stat) {
            return std::tuple(stat.czxid, stat.mzxid, stat.ctime, stat.mtime, stat.version, stat.ephemeral_owner);
        };
        if (written(znode::stat_of(*node)) != written(right.stat)) add(right.path, "stat");
    }

    /// After all nodes.
    void log() {
        for (const auto* parent : settled_parents_) {
            tree_.for_each_child(*parent, [this](const znode::Node& child) {
                if (!seen_.contains(&child)) add(tree_.path_of(child), "extra");
            });
        }
        spdlog::warn("repaired: of the nodes not written after zxid={}, {} differed{}", hex(zxid_), count_, names_);
    }

private:
    static constexpr std::size_t kNamedMax = 20;

    void add(std::string_view path, std::string_view how) {
        if (++count_ <= kNamedMax) names_ += fmt::format("{} {} ({})", count_ == 1 ? ":" : ",", printable(path), how);
    }

    const znode::Tree& tree_;
    Zxid zxid_;
    std::unordered_set<const znode::Node*> seen_;
    std::vector<const znode::Node*> settled_parents_;  // whose children have not changed since
    std::size_t count_ = 0;
    std::string names_;
};

}  // namespace

void log_diverged_nodes(const core::ImportedState& former, DataAccess& access) {
    constexpr milliseconds kPollInterval{100};
    while (!access.source(0)->present())
        if (!access.sleep(kPollInterval)) return;
    DivergedNodes diverged(former);
    core::WalkQuery query{.below = "/", .deep = true, .with_data = true};
    do {
        const auto slice = access.ask([query](QueryContext& context, StorageShell&) {
            const wire::Id super[] = {{"super", ""}};
            auto answer = context.core().inspect().walk(query, super);
            if (query.cursor.empty()) answer.nodes.push_back(context.core().inspect().node("/", super).node);
            return answer;
        });
        if (!slice || slice->error != wire::ErrorCode::kOk) return;
        for (const auto& node : slice->nodes) diverged.compare(node);
        query.cursor = slice->next;
    } while (!query.cursor.empty());
    diverged.log();
}

}  // namespace zabd::server
