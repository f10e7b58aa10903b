#include "ops/past/past.hpp"

#include "base/text.hpp"
#include "ops/past/change_list.hpp"
#include "ops/past/touches.hpp"
#include "ops/subtree/node_steps.hpp"
#include "storage/backup/replay.hpp"
#include "storage/backup/time_search.hpp"
#include "znode/acl_rules.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::ops::past {
namespace {

using subtree::creations_of;
using znode::is_at_or_below;

constexpr std::size_t kPastNodeBytes = 256;  // besides path and data

class PastSubtreeReader {
public:
    PastSubtreeReader(const PastQuery& query, Zxid target, backup::Source* server)
        : query_(query), target_(target), server_(server) {}

    Result<void> read_archive(const backup::HistoryChain& archive) {
        const auto zxid = ZABD_TRY(server_ != nullptr ? archived_state(archive) : target_);
        ZABD_TRY(replay_.read_to(archive, zxid));
        past_.history = archive.history_of(zxid)->id();
        if (zxid != target_) return {};
        capture_target_state();
        return done() ? Result<void>() : replay_.read_to_end(archive);
    }

    Result<void> read_server() {
        const auto present = ZABD_TRY(server_->present());
        if (!passed_) past_.history = present.lineage.id;
        if (replay_.zxid_seen() < present.log_begin)
            return passed_ || target_ == replay_.zxid_seen() ? Result<void>()
                                                             : backup::log_begins_later(present.log_begin);
        return backup::read_server_log(*server_, replay_.zxid_seen(), present.point.zxid,
                                       [this](const backup::Transaction& transaction) -> Result<bool> {
                                           ZABD_TRY(replay_.apply(transaction));
                                           return !done();
                                       });
    }

    Result<Past> finish() {
        if (!passed_ && target_ > replay_.zxid_seen())
            return failure(ErrorKind::kBadConfig, "the history ends with " + hex(replay_.zxid_seen()));
        if (!passed_) capture_target_state();
        past_.zxid_end = query_.with_changes ? replay_.zxid_seen() : past_.zxid;
        if (query_.with_changes) past_.nodes_end = subtree();
        past_.changes = changes_.last();
        past_.changes_total = changes_.total();
        for (auto& [path, counts] : counters_) {
            note_counter(path);
            if (counts.highest > counts.then) past_.counters.push_back({path, counts.highest});
        }
        return std::move(past_);
    }

private:
    /// The target, or the state from which the server's log leads there. That is needed after the archive's end, and
    /// before a member's first base, which may be stored before the other members' logs reach it.
    Result<Zxid> archived_state(const backup::HistoryChain& archive) {
        const auto& names = archive.names();
        const auto next = std::ranges::upper_bound(names, target_, {}, &backup::Name::zxid);
        if (next == names.begin()) return target_;
        const auto before = std::prev(next)->zxid;
        if (next == names.end()) return before;
        const auto present = ZABD_TRY(server_->present());
        return next->kind == backup::Kind::kBase && present.has_log(before, next->zxid) ? before : target_;
    }

    [[nodiscard]] bool done() const { return passed_ && !query_.with_changes; }

    [[nodiscard]] bool is_asked(std::string_view path) const {
        return is_at_or_below(path, query_.path) &&
               (!query_.shallow || path == query_.path || znode::parent_path(path) == query_.path);
    }
    [[nodiscard]] bool is_needed(std::string_view path) const {
        return path.starts_with('/') &&
               (is_asked(path) || is_at_or_below(query_.path, path) || is_at_or_below(path, znode::kSystemPath));
    }

    /// Enforces the memory budget. Also fails if the server is shutting down.
    Result<void> check_size(std::size_t bytes) {
        constexpr std::size_t kStopCheckInterval = 4096;
        if (bytes > query_.bytes_max)
            return failure(ErrorKind::kBadConfig,
                           printable(query_.path) +
                               ": this subtree is too large for the server to rebuild. Use zabctl with --archive");
        return server_ != nullptr && ++checks_ % kStopCheckInterval == 0 ? server_->pace(0) : Result<void>();
    }

    Result<bool> wants(const wire::SnapshotNode& node) {
        const bool needed = is_needed(node.path);
        if (needed) base_bytes_ += kPastNodeBytes + node.path.size() + node.data.size();
        ZABD_TRY(check_size(base_bytes_));
        return needed;
    }

    Result<bool> wants(const backup::Transaction& transaction) {
        const auto& header = transaction.header;
        const auto& tree = replay_.state().state().tree;
        ZABD_TRY(check_size(tree.node_count() * kPastNodeBytes + tree.approximate_bytes()));
        if (!passed_ && header.zxid > target_) capture_target_state();
        if (done()) return false;
        auto [touches, checked, unlisted] = touches_of(transaction);
        const auto ephemerals = unlisted ? tree.ephemerals_of(header.session) : std::vector<std::string>();
        for (const auto& path : ephemerals) touches.push_back({"delete", path});
        std::erase_if(touches, [this](const Touch& touch) { return !is_needed(touch.path); });
        for (const auto& [operation, path, body, type] : touches) {
            if (operation == "delete") note_counter(path);
            if (!passed_ || !is_asked(path)) continue;
            PastChange change{header.zxid, header.time_ms, header.session, std::string(operation), std::string(path)};
            if (const auto* node = operation == "delete" ? tree.find(path) : nullptr) change.czxid = node->czxid;
            changes_.add(std::move(change), checked, tree.node_count());
        }
        return !touches.empty() || header.type == wire::OpCode::kCloseSession;
    }

    void capture_target_state() {
        passed_ = true;
        past_.zxid = replay_.zxid_seen();
        past_.nodes = subtree();
        for (std::string_view path = query_.path; path != "/" && !past_.nodes.empty();) {
            path = znode::parent_path(path);
            past_.ancestors.insert(past_.ancestors.begin(), copy_of(*replay_.state().state().tree.find(path)));
        }
        if (!query_.with_changes) return;
        for (const auto* nodes : {&past_.ancestors, &past_.nodes})
            for (const auto& node : *nodes) counters_[node.path].then = creations_of(node.stat);
    }

    void note_counter(std::string_view path) {
        const auto counts = counters_.find(path);
        const auto* node = counts == counters_.end() ? nullptr : replay_.state().state().tree.find(path);
        if (node != nullptr)
            counts->second.highest = std::max(counts->second.highest, creations_of(znode::stat_of(*node)));
    }

    [[nodiscard]] std::vector<PastNode> subtree() const {
        const auto& tree = replay_.state().state().tree;
        std::vector<PastNode> nodes;
        if (const auto* top = tree.find(query_.path)) {
            tree.for_each_in_subtree(*top, [&](const znode::Node& node) {
                if (is_asked(tree.path_of(node))) nodes.push_back(copy_of(node));
            });
        }
        return nodes;
    }

    [[nodiscard]] PastNode copy_of(const znode::Node& node) const {
        const auto& state = replay_.state().state();
        return {state.tree.path_of(node), std::string(node.data.view()), state.acls.list(node.acl),
                znode::stat_of(node), node.owner()};
    }

    const PastQuery& query_;
    const Zxid target_;
    backup::Source* server_;
    backup::Replay replay_{
        {.node = [this](const wire::SnapshotNode& node) { return wants(node); },
         .transaction = [this](const backup::Transaction& transaction) { return wants(transaction); }}};
    bool passed_ = false;  // the target
    std::size_t base_bytes_ = 0;
    std::size_t checks_ = 0;
    ChangeList changes_{query_};
    struct Counts {
        std::int64_t then = 0;
        std::int64_t highest = 0;
    };
    std::map<std::string, Counts, std::less<>> counters_;  // of the nodes at the target
    Past past_;
};

}  // namespace

Result<Past> read_past_subtree(const PastQuery& query, const backup::HistoryChain* archive, backup::Source* server) {
    if (!znode::valid_path(query.path))
        return failure(ErrorKind::kBadConfig, printable(query.path) + ": not a valid path");
    const auto& [zxid, time_ms] = query.target;
    const auto target = ZABD_TRY(zxid ? *zxid : backup::zxid_at(time_ms.value_or(INT64_MAX / 2), archive, server));
    if (target < query.earliest && !query.moves_to_earliest)
        return failure(ErrorKind::kBadConfig, "the tenant was added at zxid=" + hex(query.earliest) +
                                                  ", and only an operator can go further back. Give a later time");
    PastSubtreeReader look(query, std::max(target, query.earliest), server);
    auto read = archive != nullptr ? look.read_archive(*archive) : Result<void>();
    if (read && server != nullptr) read = look.read_server();
    if (!read) return std::unexpected(read.error());
    return look.finish();
}

std::string_view Difference::what() const {
    if (then == nullptr) return "created";
    if (now == nullptr) return "deleted";
    if (!acl) return "data";
    return data ? "data, acl" : "acl";
}

std::vector<Difference> differences(const std::vector<PastNode>& then, const std::vector<PastNode>& now) {
    std::map<std::string_view, Difference> by_path;
    for (const auto& node : then) by_path[node.path].then = &node;
    for (const auto& node : now) by_path[node.path].now = &node;
    std::vector<Difference> found;
    for (auto& [path, one] : by_path) {
        const bool both = one.then != nullptr && one.now != nullptr;
        one.data = both && one.then->data != one.now->data;
        // A client that may not change an ACL reads it without its digests.
        one.acl = both && one.then->acl != one.now->acl && znode::redacted(one.then->acl) != one.now->acl;
        if (!both || one.data || one.acl) found.push_back(one);
    }
    return found;
}

}  // namespace zabd::ops::past
