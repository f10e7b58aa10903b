#include "programs/zabctl/commands/export_format.hpp"

#include "base/text.hpp"
#include "client/as_value.hpp"
#include "programs/zabctl/command.hpp"
#include "znode/path.hpp"

#include <algorithm>

namespace zabd::zabctl {
namespace {

constexpr const char* kKeeperSystemPath = "/keeper";

/// Keeper's stat gives only an upper bound. Its cversion rises when a child is created, deleted or written, but begins
/// at the counter itself in data that Keeper has converted from ZooKeeper's. There creations_of() would be too low.
std::int64_t keeper_counter_bound(const wire::Stat& stat) {
    return std::max<std::int64_t>(stat.cversion, ops::subtree::creations_of(stat));
}

Json exported_stat(const wire::Stat& stat) {
    return {{"czxid", hex(stat.czxid)}, {"mzxid", hex(stat.mzxid)}, {"pzxid", hex(stat.pzxid)},
            {"ctime_ms", stat.ctime},   {"mtime_ms", stat.mtime},   {"version", stat.version},
            {"aversion", stat.aversion}};
}

}  // namespace

std::optional<Json> ExportFormat::line(const ops::subtree::FoundNode& node, const std::string& relative) const {
    const auto& stat = node.stat;
    const bool shown_as_container = stat.ephemeral_owner == znode::kContainerOwner;  // only Keeper does that
    if (stat.ephemeral_owner != 0 && !shown_as_container) return std::nullopt;
    if (of_keeper && stat.czxid == Zxid{} && znode::is_at_or_below(relative, kKeeperSystemPath)) return std::nullopt;
    Json line{{"path", relative}};
    put_data(line, node.data.value_or(""));
    if (!node.data) line["null"] = true;
    const bool open = node.acl.empty() || node.acl == client::open_acl();  // empty: Keeper
    if (!open) line["acl"] = json_of(node.acl);
    if (node.kind == znode::Kind::kContainer || shown_as_container) line["kind"] = "container";
    if (node.kind == znode::Kind::kTtl) {
        line["kind"] = "ttl";
        line["ttl_ms"] = node.ttl_ms;
    }
    const auto counter = of_keeper ? keeper_counter_bound(stat) : ops::subtree::creations_of(stat);
    if (counter > (with_stat ? 0 : stat.num_children)) line["sequence_counter"] = counter;
    if (with_stat) line["source_stat"] = exported_stat(stat);
    if (open) line["acl"] = json_of(client::open_acl());  // last, so that the line begins as it did up to 0.6.0
    return line;
}

/// Keeper always has this node, and no other server has a node with an empty ACL.
boost::asio::awaitable<bool> is_keeper(Context& context) {
    auto* client = co_await context.root_client();
    const auto [error, access] = co_await client->get_acl(kKeeperSystemPath, client::kAsValue);
    if (error && error != client::Errc::kNoNode && error != client::Errc::kNoAuth) throw failure_of(error, "/");
    co_return !error && access.acl.empty();
}

}  // namespace zabd::zabctl
