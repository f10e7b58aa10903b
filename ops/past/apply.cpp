#include "ops/past/apply.hpp"

#include "base/number.hpp"
#include "ops/subtree/import_check.hpp"
#include "wire/contenders.hpp"
#include "wire/disposable.hpp"
#include "wire/jute.hpp"
#include "znode/path.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace zabd::ops::past {
namespace {

namespace asio = boost::asio;
using client::Errc;
using subtree::Failure;

constexpr std::size_t kApplyChecksMax = 1000;  // each is logged, and makes the transaction longer

/// The number at the end of a name, if it has the ten digits of a sequential node.
std::optional<std::int64_t> sequence_number_in(std::string_view path) {
    return looks_sequential(path) ? parse_number<std::int64_t>(path.substr(path.size() - wire::kNumberDigits))
                                  : std::nullopt;
}

class ApplyPlanner {
public:
    ApplyPlanner(const subtree::DirectoryNodes& files, const ApplyOptions& options) : options_(options) {
        plan_.matched_patterns = files.matched_patterns;
        for (const auto& file : files.nodes) {
            const auto& path = files_.emplace(file.path_below(options.root), &file).first->first;
            const auto name = znode::base_name(path);
            if (znode::is_at_or_below(path, znode::kSystemPath))
                throw Failure{Errc::kBadArguments, path, "apply leaves /zookeeper alone"};
            if (wire::parse_contender(name) || wire::parse_lease(name) || wire::is_twin(name))
                throw Failure{Errc::kBadArguments, path,
                              path + " is named like a contender, so it would hold a lock for ever"};
            if (sequence_number_in(path)) with_numbered_files_.emplace(znode::parent_path(path));
        }
    }

    asio::awaitable<ApplyPlan> run(client::Client& client) {
        co_await subtree::catch_up(client, "/");
        const recipes::subtree::WalkOptions how{.detail = recipes::subtree::Detail::kContents,
                                                .detailed = [this](const auto& path) { return !is_excluded(path); },
                                                .unreadable = recipes::subtree::Unreadable::kSkipBelowRoot};
        recipes::subtree::Walk walk(client, options_.root, how);
        try {
            while (auto node = co_await walk.next()) add(std::move(*node));
        } catch (const Failure& unread) {
            if (unread.error != Errc::kNoNode || !now_.empty()) throw;
        }
        plan_.root_exists = !now_.empty();
        if (!plan_.root_exists) co_await read_ancestors(client);
        co_return finish();
    }

private:
    [[nodiscard]] bool is_excluded(const std::string& path) {
        if (files_.contains(path)) return false;
        if (znode::is_at_or_below(path, znode::kSystemPath)) return true;
        const auto& exclusions = options_.exclusions;
        for (auto part = path.substr(options_.root == "/" ? 0 : options_.root.size()); !part.empty();
             part.resize(part.rfind('/')))
            if (exclusions.by_pattern(part, plan_.matched_patterns) || exclusions.by_default(part) ||
                znode::base_name(part) == subtree::kDataFileName)
                return true;
        return false;
    }

    void add(subtree::Visit node) {
        const auto& path = node.path;
        if (is_excluded(path)) return keep_ancestors_of(path);
        const bool has_file = files_.contains(path);
        if (!node.readable) {
            if (has_file || options_.deletes) throw Failure{Errc::kNoAuth, path, unreadable_text(path)};
            return keep_ancestors_of(path);
        }
        if (node.stat.ephemeral_owner != 0) {
            if (has_file)
                throw Failure{Errc::kNodeExists, path,
                              path + " is ephemeral, so it belongs to its session: remove the file, or add --exclude"};
            return keep_ancestors_of(path);
        }
        if (!has_file && is_in_use(node)) {
            kept_.insert(*used_.insert(path).first);
            keep_ancestors_of(path);
        }
        if (!has_file && !(options_.deletes && options_.with_deleted_data)) node.data.reset();
        now_[path] = {path, std::move(node.data).value_or(""), std::move(node.acl), node.stat};
    }

    static std::string unreadable_text(const std::string& path) {
        return "the ACL of " + path +
               " or a tenant does not permit reading: add an identity with --auth, or add --exclude";
    }

    /// For a node without a file. Its parent is in now_.
    [[nodiscard]] bool is_in_use(const subtree::Visit& node) const {
        const auto& parent = now_.find(znode::parent_path(node.path))->second;
        if (node.owner != 0 || wire::is_disposable(node.stat) || used_.contains(parent.path)) return true;
        // A lock or a queue that is idle. kazoo creates such a path once, and then relies on it.
        if (node.stat.num_children == 0 && subtree::creations_of(node.stat) != 0) return true;
        const auto number = sequence_number_in(node.path);
        return number && *number < subtree::creations_of(parent.stat) && !with_numbered_files_.contains(parent.path);
    }

    void keep_ancestors_of(std::string_view path) {
        while (path != options_.root && kept_.emplace(path = znode::parent_path(path)).second) continue;
    }

    /// Those that are missing become directories.
    asio::awaitable<void> read_ancestors(client::Client& client) {
        static const subtree::ExportedNode kDirectory{.path = "", .data = "", .acl = {}, .lacks_data = true};
        std::vector<std::string> paths;
        for (std::string_view path = options_.root; path != "/";) paths.emplace_back(path = znode::parent_path(path));
        const auto found = co_await subtree::look_up(client, std::move(paths));
        for (const auto& node : found) {
            if (subtree::exists(node)) {
                note_parent_acl(node.acl);
                break;
            }
            files_.emplace(node.path, &kDirectory);
        }
    }

    void note_parent_acl(const wire::AclList& acl) {
        plan_.parent_acl_bytes = std::max(plan_.parent_acl_bytes, wire::encoded(acl).size());
    }

    ApplyPlan finish() {
        std::vector<PastNode> then, now;
        for (const auto& [path, file] : files_) {
            const auto found = now_.find(path);
            if (found == now_.end()) {
                if (const auto parent = now_.find(znode::parent_path(path)); parent != now_.end())
                    note_parent_acl(parent->second.acl);
                then.push_back({path, std::string(file->bytes()), options_.acl.value_or(client::parent_acl())});
                continue;
            }
            const auto& node = found->second;
            plan_.matched += path == options_.root ? 0 : 1;
            if (file->lacks_data && !node.data.empty()) plan_.with_data.push_back(path);
            if (file->lacks_data || file->data == node.data) {
                plan_.checks.push_back({UndoStep::Action::kCheck, {path}, {.path = path, .stat = node.stat}});
                if (file->lacks_data) plan_.checks.back().now.stat.version = client::kAnyVersion;
            } else {
                then.push_back({path, std::string(file->bytes()), node.acl});
                now.push_back(node);
            }
        }
        for (auto& [path, node] : now_) {
            if (files_.contains(path)) continue;
            if (kept_.contains(path)) {
                if (files_.contains(znode::parent_path(path))) plan_.in_use.push_back(path);
                continue;
            }
            plan_.surplus.push_back(path);
            if (options_.deletes) now.push_back(std::move(node));
        }
        plan_.writes = plan_undo(std::move(then), now, {});
        std::ranges::stable_partition(plan_.writes.steps,
                                      [](const auto& step) { return step.action != UndoStep::Action::kDelete; });
        return std::move(plan_);
    }

    using Paths = std::set<std::string, std::less<>>;

    const ApplyOptions& options_;
    std::map<std::string, const subtree::ExportedNode*, std::less<>> files_;  // by absolute path, so parents first
    Paths with_numbered_files_;
    std::map<std::string, PastNode, std::less<>> now_;  // without ephemerals, and what is excluded or unreadable
    Paths used_;
    Paths kept_;  // those, and the ancestors of all that stay
    ApplyPlan plan_;
};

asio::awaitable<void> check_as_import(subtree::Tree& tree, const UndoPlan& plan) {
    std::vector<subtree::ExportedNode> nodes;
    for (const auto& [action, then, now, padding] : plan.steps)
        if (action != UndoStep::Action::kDelete)
            nodes.push_back({.path = then.path, .data = then.data, .acl = then.acl, .lacks_acl = true});
    subtree::ImportCheck check("/", {.existing = subtree::Existing::kOverwrite, .counters = {.may_stay_behind = true}});
    for (const auto& node : nodes) check.announce(node);
    co_await check.add(tree, nodes);
    co_await check.finish(tree);
}

Failure edited_meanwhile(const std::string& path, std::string effect) {
    return {Errc::kBadVersion, path, "somebody else has changed " + path + " meanwhile", std::move(effect)};
}

Failure apply_failure(const UndoFailure& failed) {
    const auto& error = failed.error;
    std::string effect = failed.effect == UndoFailure{}.effect ? "" : failed.effect;
    if (error == Errc::kBadVersion || error == Errc::kNodeExists || error == Errc::kNoNode || error == Errc::kNotEmpty)
        return edited_meanwhile(failed.path, std::move(effect));
    if (error == Errc::kConnectionLoss) effect += ". If this repeats, the request exceeds the server's jute.maxbuffer";
    return {error, failed.path, "", std::move(effect)};
}

}  // namespace

asio::awaitable<ApplyPlan> prepare_apply(client::Client& client, const subtree::DirectoryNodes& files,
                                         const ApplyOptions& options) {
    ApplyPlanner planner(files, options);
    co_return co_await planner.run(client);
}

asio::awaitable<void> write_apply(subtree::Tree& tree, const subtree::DirectoryNodes& files,
                                  const ApplyOptions& options, const ApplyPlan& plan, UndoMode mode) {
    if (plan.writes.steps.empty()) co_return;
    auto bounds = tree.bounds;
    bounds.parent_acl_bytes = plan.parent_acl_bytes;
    const bool atomic = is_one_transaction(plan.writes, bounds);
    if (!atomic && mode == UndoMode::kAtomic)
        throw Failure{Errc::kRequestTooLarge, options.root,
                      std::to_string(plan.writes.steps.size()) + " changes are too much for one transaction"};
    if (!atomic) co_await check_as_import(tree, plan.writes);

    UndoPlan checked;
    if (atomic && plan.checks.size() <= kApplyChecksMax) {
        checked.steps = plan.checks;
        checked.steps.insert(checked.steps.end(), plan.writes.steps.begin(), plan.writes.steps.end());
    }
    const bool checks_all = !checked.steps.empty() && is_one_transaction(checked, bounds);
    const auto& chosen = checks_all ? checked : plan.writes;
    const auto failed = co_await write_undo(tree.client, chosen, mode, bounds);
    if (failed) throw apply_failure(*failed);
    if (checks_all) co_return;

    constexpr const char* kWritten = "all changes were written";
    ApplyPlan rest;
    try {
        rest = co_await prepare_apply(tree.client, files, options);
    } catch (Failure& unread) {
        unread.effect = kWritten;
        throw;
    }
    if (!rest.writes.steps.empty()) throw edited_meanwhile(rest.writes.steps.front().then.path, kWritten);
}

}  // namespace zabd::ops::past
