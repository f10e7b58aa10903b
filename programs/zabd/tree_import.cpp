#include "programs/zabd/tree_import.hpp"

#include "base/assert.hpp"
#include "base/suggestions.hpp"
#include "base/text.hpp"
#include "core/imported_state.hpp"
#include "ops/subtree/counters.hpp"
#include "ops/subtree/export_file.hpp"
#include "ops/subtree/tenant_places.hpp"
#include "storage/backup/new_history.hpp"
#include "wire/hidden_digests.hpp"
#include "wire/inherited_acl.hpp"
#include "znode/acl_rules.hpp"
#include "znode/open_acl.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace zabd::programs {
namespace {

using ops::subtree::ExportedNode;
using ops::subtree::ExportFile;

std::unexpected<Error> refused_node(const ExportedNode& node, std::string_view why) {
    return failure(ErrorKind::kMalformed, fmt::format("{}: {}", printable(node.path), why));
}

std::int64_t owner_of(const ExportedNode& node) {
    if (node.kind == znode::Kind::kContainer) return znode::kContainerOwner;
    return node.kind == znode::Kind::kTtl ? znode::ttl_owner(node.ttl_ms) : znode::kPersistentOwner;
}

/// Reads the export twice, because a node's counter depends on its children.
class TreeLoader {
public:
    TreeLoader(core::ImportedState& state, const TreeImportOptions& options)
        : state_(state), root_(options.path), counters_(options.path), leaves_open_(options.leaves_open) {}

    /// Returns lines for the operator.
    Result<std::string> load(ExportFile& file) {
        ZABD_TRY(for_each_node(file, &TreeLoader::check));
        add_ancestors();
        ZABD_TRY(for_each_node(file, &TreeLoader::add));
        if (nodes_ == 0) return failure(ErrorKind::kMalformed, "the export has only ephemeral nodes");
        add_system_nodes();
        const bool has_root = state_.load(zxid_highest_);
        ZABD_ASSERT(has_root);
        return report(file);
    }

private:
    Result<void> for_each_node(ExportFile& file, Result<void> (TreeLoader::*visit)(const ExportedNode&)) {
        for (file.rewind();;) {
            const auto node = ZABD_TRY(file.next());
            if (!node) return {};
            if (node->kind == znode::Kind::kEphemeral) continue;
            if (znode::is_at_or_below(node->path, znode::kSystemPath))
                return refused_node(*node, "this path is reserved for the servers");
            ZABD_TRY((this->*visit)(*node));
        }
    }

    Result<void> check(const ExportedNode& node) {
        if (node.path == znode::kRootPath && node.kind != znode::Kind::kPersistent)
            return refused_node(node, "the root cannot be a container or have a TTL. Choose another --path");
        if (node.kind == znode::Kind::kTtl && !node.source_stat)
            return refused_node(node, "a TTL node would expire at once without its times. Export with --stat");
        if (wire::hides_digests(node.acl))
            return refused_node(node, "the export lacks the digests in its ACL. Export with the admin permission");
        if (!leaves_open_ && !ops::subtree::why_exposed(node, {}).empty())
            return refused_node(node,
                                "only its tenant protected it, and the new directory has none. Add --leave-open, and "
                                "add the tenant before clients connect");
        if (node.lacks_acl) inherited_acls_.emplace(znode::parent_path(node.path), wire::kOpenAclInStream);
        if (node.path == root_ && !node.lacks_acl && !wire::anybody_may(wire::kCreate, node.acl))
            acl_of_ancestors_ = node.acl;
        if (!node.lacks_acl && !znode::normalized_acl(node.acl, {}, {.x509 = true, .sasl = true}))
            return refused_node(node, "its ACL is invalid");
        counters_.add(node);
        return {};
    }

    Result<void> add(const ExportedNode& node) {
        const Zxid ordinal{++nodes_};
        const auto stat = node.source_stat.value_or(wire::Stat{.czxid = ordinal, .mzxid = ordinal, .pzxid = ordinal});
        if (!node.source_stat) ++nodes_without_stat_;
        for (const auto zxid : {stat.czxid, stat.mzxid, stat.pzxid})
            if (zxid != kZxidUnknown) zxid_highest_ = std::max(zxid_highest_, zxid);
        const auto acl = node.lacks_acl ? inherited_acls_[std::string(znode::parent_path(node.path))] : id_of(node.acl);
        if (const auto parent = inherited_acls_.find(node.path); parent != inherited_acls_.end()) parent->second = acl;
        wire::SnapshotNode element{.path = node.path,
                                   .data = node.data ? Bytes::copy_of(node.bytes()) : Bytes(),
                                   .acl = acl,
                                   .czxid = stat.czxid,
                                   .mzxid = stat.mzxid,
                                   .ctime_ms = stat.ctime,
                                   .mtime_ms = stat.mtime,
                                   .version = stat.version,
                                   .creations = static_cast<std::int32_t>(counters_.of(node.path)),
                                   .aversion = stat.aversion,
                                   .owner = owner_of(node),
                                   .pzxid = stat.pzxid};
        if (state_.add(std::move(element))) return {};
        return refused_node(node, "the export has this node twice, or lacks its parent before it");
    }

    /// As `create -p` makes them. The root is that of any new data directory.
    void add_ancestors() {
        if (root_ == znode::kRootPath) return;
        for (std::size_t slash = 0; slash != std::string::npos; slash = root_.find('/', slash + 1))
            add_own(wire::SnapshotNode{.path = slash == 0 ? "/" : root_.substr(0, slash),
                                       .data = Bytes::copy_of(std::string_view()),
                                       .acl = slash == 0 ? wire::kOpenAclInStream : id_of(acl_of_ancestors_),
                                       .creations = 1});
    }

    void add_system_nodes() {
        const znode::State fresh;
        const auto& tree = fresh.tree;
        tree.for_each_in_subtree(*tree.find(znode::kSystemPath), [&](const znode::Node& node) {
            add_own(wire::element_of(tree.record_of(node), tree.path_of(node), Bytes::copy_of(std::string_view()),
                                     id_of(fresh.acls.list(node.acl))));
        });
    }

    std::int64_t id_of(const wire::AclList& acl) {
        if (acl == znode::open_list()) return wire::kOpenAclInStream;
        const auto [entry, is_new] = acl_ids_.try_emplace(wire::encoded(acl), std::ssize(acl_ids_));
        if (is_new) add_own(wire::SnapshotAcl{entry->second, entry->first});
        return entry->second;
    }

    void add_own(wire::SnapshotElement element) {
        const bool fits = state_.add(std::move(element));
        ZABD_ASSERT(fits);
    }

    [[nodiscard]] std::string report(const ExportFile& file) const {
        auto text = fmt::format("imported {} nodes at {}\n", nodes_, root_);
        if (const auto warning = file.warning()) text += "note: " + *warning + "\n";
        if (nodes_without_stat_ != 0)
            text += fmt::format("note: the versions and times of {} nodes are 0. To keep them, export with --stat\n",
                                nodes_without_stat_);
        return text;
    }

    core::ImportedState& state_;
    std::string root_;
    ops::subtree::NeededCounters counters_;
    bool leaves_open_;
    std::map<std::string, std::int64_t> acl_ids_;         // by the encoded list
    std::map<std::string, std::int64_t> inherited_acls_;  // by the path of a parent whose child's line has no ACL
    wire::AclList acl_of_ancestors_ = znode::open_list();
    Zxid zxid_highest_;
    std::size_t nodes_ = 0;
    std::size_t nodes_without_stat_ = 0;
};

std::string advice_for_members(const TreeImportOptions& options, const backup::NewHistory& history) {
    return fmt::format(
        "before you start an ensemble, run this on each further member, with the same export and its own directories:\n"
        "  zabd import --tree {} --path {} --to {}{}{} --epoch={} --id={}\n",
        shell_word(options.file), shell_word(options.path), shell_word(options.to.string()),
        options.log_to.empty() ? "" : " --log-to " + shell_word(options.log_to.string()),
        options.incomplete ? " --incomplete" : "", options.epoch.value_or(history.epoch()),
        history_text(history.marks().lineage.id));
}

}  // namespace

Result<std::string> import_tree(const TreeImportOptions& options) {
    if (!znode::valid_path(options.path))
        return failure(ErrorKind::kBadConfig, fmt::format("--path '{}' is not a valid path", printable(options.path)));
    using ops::subtree::Incomplete;
    auto file = ZABD_TRY(
        ExportFile::open(options.file, options.path, options.incomplete ? Incomplete::kAccept : Incomplete::kRefuse));
    const auto directory = ZABD_TRY(storage::NewDirectory::begin(storage::Layout(options.to, options.log_to)));
    directory->keep_marker();
    core::ImportedState state;
    auto report = ZABD_TRY(TreeLoader(state, options).load(file));

    auto history_options = backup::default_history_options();
    history_options.epoch = options.epoch;
    history_options.id = options.id;
    const auto history = ZABD_TRY(backup::NewHistory::begin(state, history_options));
    ZABD_TRY(history.write(*directory));
    history.await_floor();

    report += history.text() + "\n";
    if (const auto warning = history.warning(); !warning.empty()) report += "note: " + warning + "\n";
    report += "an export has no credentials: issue tokens anew, and repeat all revocations\n";
    return report + backup::NewHistory::kLockAdvice + advice_for_members(options, history);
}

}  // namespace zabd::programs
