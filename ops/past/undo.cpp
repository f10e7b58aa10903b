#include "ops/past/undo.hpp"

#include "client/as_value.hpp"
#include "client/client.hpp"
#include "recipes/subtree/walk.hpp"
#include "znode/owner.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <span>

namespace zabd::ops::past {
namespace {

namespace asio = boost::asio;
using client::kAsValue;
using Steps = std::span<const UndoStep>;

asio::awaitable<std::expected<std::vector<PastNode>, UndoFailure>> read_present(client::Client& client,
                                                                                std::string path) {
    std::vector<PastNode> nodes;
    recipes::subtree::Walk walk(client, std::move(path), {.detail = recipes::subtree::Detail::kContents});
    try {
        while (auto node = co_await walk.next())
            nodes.push_back(
                {std::move(node->path), std::move(node->data).value_or(""), std::move(node->acl), node->stat});
    } catch (const subtree::Failure& unread) {
        if (unread.error != client::Errc::kNoNode) co_return std::unexpected(UndoFailure{unread.error, unread.path});
    }
    co_return nodes;
}

/// For kAdvance, each call advances the counter by one.
void add_undo_step(const UndoStep& step, subtree::Transaction& part) {
    const auto& then = step.then;
    const subtree::ExportedNode node{then.path, then.data, then.acl, znode::kind_of(then.owner),
                                     znode::ttl_of(then.owner)};
    if (step.action == UndoStep::Action::kCreate) subtree::add_create(part, node);
    const auto& now = step.now.stat;
    if (step.action == UndoStep::Action::kCheck) part.check(node.path, {now.version, now.czxid, now.aversion});
    if (step.action == UndoStep::Action::kDelete) part.remove(node.path, {now.version, now.czxid});
    if (step.action == UndoStep::Action::kSetData) part.set(node.path, node.data, now.version, now.czxid);
    if (step.action == UndoStep::Action::kAdvance) subtree::add_advance(part, node.path);
}

/// The steps that go into transactions. An advance counts once for each child.
class TransactionSteps {
public:
    explicit TransactionSteps(const UndoPlan& plan) : steps_(plan.steps) {
        for (const auto& step : steps_)
            ends_.push_back(size() +
                            (step.action == UndoStep::Action::kSetAcl ? 0 : std::max<std::size_t>(step.padding, 1)));
    }

    [[nodiscard]] std::size_t size() const { return ends_.empty() ? 0 : ends_.back(); }
    [[nodiscard]] subtree::Transaction cut(std::size_t begin, subtree::Bounds bounds) const {
        return subtree::Transaction::cut(begin, size(), bounds, [this](std::size_t index, subtree::Transaction& part) {
            add_undo_step(steps_[static_cast<std::size_t>(std::ranges::upper_bound(ends_, index) - ends_.begin())],
                          part);
        });
    }

private:
    Steps steps_;
    std::vector<std::size_t> ends_;
};

asio::awaitable<void> roll_back_acls(client::Client& client, Steps steps, UndoFailure& failed) {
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
    const auto [sync_error] = co_await client.sync("/", kAsValue);
    if (sync_error) co_return std::unexpected(UndoFailure{sync_error});
    const auto now = co_await read_present(client, path);
    if (!now) co_return std::unexpected(now.error());
    auto then = past.nodes;
    for (const auto& ancestor : past.ancestors) {
        const auto [error, access] = co_await client.get_acl(ancestor.path, kAsValue);
        if (error == client::Errc::kNoNode) then.push_back(ancestor);
    }
    co_return plan_undo(std::move(then), *now, past.counters);
}

bool is_one_transaction(const UndoPlan& plan, subtree::Bounds bounds) {
    const TransactionSteps steps(plan);
    return steps.cut(0, bounds).end() == steps.size();
}

asio::awaitable<std::optional<UndoFailure>> write_undo(client::Client& client, const UndoPlan& plan, UndoMode mode,
                                                       subtree::Bounds bounds) {
    UndoFailure outcome;
    std::size_t acls_set = 0, done = 0;
    for (const auto& step : plan.steps) {
        if (step.action != UndoStep::Action::kSetAcl || outcome.error) break;
        const client::VersionOptions options{.version = step.now.stat.aversion};
        const auto [error, stat] = co_await client.set_acl(step.then.path, step.then.acl, options, kAsValue);
        outcome = {error, step.then.path};
        if (!error) ++acls_set;
    }
    const TransactionSteps steps(plan);
    while (done < steps.size() && !outcome.error) {
        const auto part = steps.cut(done, bounds);
        if (mode == UndoMode::kAtomic && part.end() != steps.size()) {
            outcome = {make_error_code(client::Errc::kRequestTooLarge)};
            break;
        }
        const auto written = co_await part.commit(client);
        outcome = {written.error, written.path};
        if (!outcome.error) done = part.end();
    }
    if (!outcome.error) co_return std::nullopt;
    if (done != 0 || client::may_have_been_applied(outcome.error)) {
        outcome.effect = "some of it may have been written: run it again to complete it";
    } else {
        co_await roll_back_acls(client, Steps(plan.steps).first(acls_set), outcome);
    }
    co_return outcome;
}

}  // namespace zabd::ops::past
