#include "ops/subtree/tree.hpp"

#include "znode/inventory.hpp"
#include "znode/path.hpp"

#include <fmt/format.h>

#include <utility>

namespace zabd::ops::subtree {

std::uint64_t memory_of_node(std::string_view path, std::size_t data_bytes, bool plain) {
    constexpr std::size_t kShortNameBytes = 14;  // are inside the node
    const auto name_bytes = znode::base_name(path).size();
    return (plain ? znode::kNodeBytes + znode::heap_bytes(data_bytes) : znode::new_node_bytes(0, data_bytes)) +
           (name_bytes > kShortNameBytes ? znode::heap_bytes(name_bytes) : 0);
}

boost::asio::awaitable<void> require_memory(const Tree& tree, const std::string& root, std::uint64_t bytes) {
    constexpr std::uint64_t kInFlightBytes = 128
                                             << 10;  // the server counts a transaction generously until it is applied
    bytes += kInFlightBytes;
    const auto free_bytes = co_await tree.free_bytes();
    if (bytes <= free_bytes.value_or(bytes)) co_return;
    throw Failure{client::Errc::kQuotaExceeded, root,
                  fmt::format("the nodes need about {} KiB, but the server's memory for the tree has only {} KiB "
                              "left: delete nodes, or give the members more memory",
                              bytes >> 10, *free_bytes >> 10)};
}

FoundNode found_node(Visit visit) {
    const auto kind = visit.stat.ephemeral_owner != 0 ? znode::Kind::kEphemeral : znode::kind_of(visit.owner);
    return {{std::move(visit.path), std::move(visit.data), std::move(visit.acl), kind, znode::ttl_of(visit.owner)},
            visit.stat};
}

bool exists(const LookedUp& node, const std::string& effect) {
    if (node.error == client::Errc::kNoNode) return false;
    if (node.error && node.error != client::Errc::kNoAuth) throw Failure{node.error, node.path, "", effect};
    return true;
}

std::optional<std::string> Written::warning() const {
    std::string text;
    if (acls_kept != 0)
        text = fmt::format("{} existing nodes keep their ACLs, because their lines have no \"acl\"", acls_kept);
    if (acls_without_digests != 0)
        text += fmt::format(
            "{}the export lacks the password digests in the ACLs of {} nodes. Their users are locked out of new nodes, "
            "and nodes that existed have kept their ACLs",
            text.empty() ? "" : "; ", acls_without_digests);
    return text.empty() ? std::nullopt : std::optional(text);
}

}  // namespace zabd::ops::subtree
