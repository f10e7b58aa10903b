#include "ops/past/undo.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "wire/jute.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <span>

namespace zabd::ops::past {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using Steps = std::span<const UndoStep>;

constexpr std::size_t kUndoPartBytes = 256 << 10;
constexpr std::size_t kUndoWholeBytes = 64 << 20;  // far more than a server takes
constexpr std::size_t kOperationBytes = 64;        // besides path and data

/// Adds the node to `nodes` and its children to `paths`.
asio::awaitable<std::error_code> read_node(client::Client& client, std::string path, std::vector<PastNode>& nodes,
                                           std::vector<std::string>& paths) {
    const auto [data_error, node] = co_await client.get(path, kAsValue);
    if (data_error) co_return data_error;
    const auto [acl_error, access] = co_await client.get_acl(path, kAsValue);
    if (acl_error) co_return acl_error;
    nodes.push_back({path, node.data, access.acl, node.stat});
    if (node.stat.num_children == 0) co_return std::error_code();
    const auto [error, children] = co_await client.children(path, kAsValue);
    const auto prefix = path == "/" ? path : path + "/";
    for (const auto& name : children.names) paths.push_back(prefix + name);
    co_return error;
}

struct UndoPart {
    client::Multi multi;
    std::vector<std::string_view> paths;  // of its operations
};

void add_creation(const UndoStep& step, client::Multi& multi) {
    const auto& node = step.then;
    client::CreateOptions options{.acl = &node.acl};
    if (znode::kind_of(node.owner) == znode::Kind::kContainer) options.mode = client::CreateMode::kContainer;
    if (znode::kind_of(node.owner) == znode::Kind::kTtl) {
        options.mode = client::CreateMode::kPersistentTtl;
        options.ttl = Millis(znode::ttl_of(node.owner));
    }
    multi.create(node.path, node.data, options);
}

/// Cuts the steps into transactions.
class UndoParts {
public:
    UndoParts(Steps steps, UndoMode mode)
        : steps_(steps), bytes_max_(mode == UndoMode::kInParts ? kUndoPartBytes : kUndoWholeBytes) {}

    [[nodiscard]] bool empty() const { return steps_.empty(); }

    UndoPart next() {
        UndoPart part;
        for (std::size_t bytes = 0; !steps_.empty();) {
            const auto& step = steps_.front();
            const bool advances = step.action == UndoStep::Action::kAdvance;
            bytes += advances ? 2 * (step.then.path.size() + kOperationBytes) : wire::encoded(step.then).size();
            if (bytes > bytes_max_ && !part.multi.empty()) break;
            add(step, part.multi);
            part.paths.resize(part.multi.size(), step.then.path);
            if (advances && ++padded_ < step.padding) continue;
            steps_ = steps_.subspan(1);
            padded_ = 0;
        }
        return part;
    }

private:
    static void add(const UndoStep& step, client::Multi& multi) {
        const auto& path = step.then.path;
        if (step.action == UndoStep::Action::kCreate) add_creation(step, multi);
        if (step.action == UndoStep::Action::kDelete) multi.remove(path, step.now.stat.version);
        if (step.action == UndoStep::Action::kSetData) multi.set(path, step.then.data, step.now.stat.version);
        if (step.action != UndoStep::Action::kAdvance) return;
        const auto child = (path == "/" ? "" : path) + "/zabd-undo";
        multi.create(child).remove(child);
    }

    Steps steps_;
    std::size_t bytes_max_;
    std::size_t padded_ = 0;  // of the first step
};

asio::awaitable<UndoFailure> write_part(client::Client& client, const UndoPart& part) {
    const auto [error, results] = co_await client.multi(part.multi, kAsValue);
    UndoFailure outcome{error};
    for (std::size_t index = 0; index < results.size() && index < part.paths.size() && outcome.path.empty(); ++index)
        if (results[index].error == outcome.error) outcome.path = part.paths[index];
    co_return outcome;
}

asio::awaitable<void> set_acls_back(client::Client& client, Steps steps, UndoFailure& failed) {
    std::string left;
    for (const auto& step : steps) {
        const client::VersionOptions options{.version = step.now.stat.aversion + 1};
        const auto [error, stat] = co_await client.set_acl(step.now.path, step.now.acl, options, kAsValue);
        if (error) left += " " + step.now.path;
    }
    if (!left.empty()) failed.effect = "only the ACLs of these nodes were changed:" + left;
}

}  // namespace

asio::awaitable<std::expected<UndoPlan, UndoFailure>> prepare_undo(client::Client& client, std::string path,
                                                                   const Past& past) {
    if (znode::is_at_or_below(path, znode::kSystemPath)) {
        co_return std::unexpected(UndoFailure{make_error_code(client::Errc::kBadArguments), path,
                                              "undo leaves /zookeeper alone; nothing was changed"});
    }
    const auto [behind] = co_await client.sync("/", kAsValue);
    if (behind) co_return std::unexpected(UndoFailure{behind});
    std::vector<PastNode> now;
    for (std::vector<std::string> paths(1, path); !paths.empty();) {
        const auto next = std::move(paths.back());
        paths.pop_back();
        const auto error = co_await read_node(client, next, now, paths);
        if (error && error != client::Errc::kNoNode) co_return std::unexpected(UndoFailure{error, next});
    }
    auto then = past.nodes;
    for (const auto& ancestor : past.ancestors) {
        const auto [error, access] = co_await client.get_acl(ancestor.path, kAsValue);
        if (error == client::Errc::kNoNode) then.push_back(ancestor);
    }
    co_return plan_undo(std::move(then), now, past.counters);
}

asio::awaitable<std::optional<UndoFailure>> write_undo(client::Client& client, const UndoPlan& plan, UndoMode mode) {
    UndoFailure outcome;
    std::size_t acls_set = 0, parts_written = 0;
    for (const auto& step : plan.steps) {
        if (step.action != UndoStep::Action::kSetAcl || outcome.error) break;
        const client::VersionOptions options{.version = step.now.stat.aversion};
        const auto [error, stat] = co_await client.set_acl(step.then.path, step.then.acl, options, kAsValue);
        outcome = {error, step.then.path};
        if (!error) ++acls_set;
    }
    for (UndoParts rest(Steps(plan.steps).subspan(acls_set), mode); !rest.empty() && !outcome.error;) {
        const auto part = rest.next();
        if (mode == UndoMode::kWhole && !rest.empty()) {
            outcome = {make_error_code(client::Errc::kRequestTooLarge)};
            break;
        }
        outcome = co_await write_part(client, part);
        if (!outcome.error) ++parts_written;
    }
    if (!outcome.error) co_return std::nullopt;
    if (parts_written != 0 || client::may_have_been_applied(outcome.error)) {
        outcome.effect = "some of it may have been written: undo again to complete it";
    } else {
        co_await set_acls_back(client, Steps(plan.steps).first(acls_set), outcome);
    }
    co_return outcome;
}

}  // namespace zabd::ops::past
