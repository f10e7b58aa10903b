// What copy, move and import share. They write only what ZooKeeper understands too.
//
// - What fits into one request is one transaction. More is written in parts.
// - Each transaction that deletes a part of a subtree first checks its root. That groups them (ops/past).
//
// Errors    Failure is thrown, and says how much was written. The references must outlive the coroutines.
#pragma once

#include "ops/subtree/node_steps.hpp"
#include "recipes/subtree/look_up.hpp"
#include "recipes/subtree/walk.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace zabd::ops::subtree {

using recipes::subtree::catch_up, recipes::subtree::look_up, recipes::subtree::LookedUp, recipes::subtree::Visit;

struct TenantPlaces;

/// The tree as the caller sees it.
struct Tree {
    client::Client& client;
    Bounds bounds;
    /// Asks how much the server's tree may still grow. nullopt: it does not tell, as ZooKeeper.
    std::function<boost::asio::awaitable<std::optional<std::uint64_t>>()> free_bytes;
    std::function<boost::asio::awaitable<TenantPlaces>()> tenants;
};

/// What a new node takes in the server, without its ACL. `plain`: it is persistent and open, and has no children.
[[nodiscard]] std::uint64_t memory_of_node(std::string_view path, std::size_t data_bytes, bool plain);
/// Throws kQuotaExceeded if new nodes of this size cannot fit. For work of several transactions, before the first.
boost::asio::awaitable<void> require_memory(const Tree& tree, const std::string& root, std::uint64_t bytes);

struct FoundNode : ExportedNode {  // with an absolute path
    wire::Stat stat{};
};

/// ZooKeeper does not show containers and TTLs, so there these nodes read as persistent.
[[nodiscard]] FoundNode found_node(Visit visit);

/// Throws any error but NoNode and NoAuth, with this effect. For NoAuth, see require_admission().
[[nodiscard]] bool exists(const LookedUp& node, const std::string& effect = {});

struct Written {
    std::size_t nodes = 0;
    std::size_t skipped = 0;                        // because they existed
    std::size_t ephemerals = 0;                     // left out
    std::size_t acls_kept = 0;                      // by an import that overwrites, because their lines had no ACL
    std::optional<std::string> counters_warning{};  // of a CounterAdvancer
    std::size_t acls_without_digests = 0;           // of an import
    bool may_be_mixed = false;                      // a copy, as StateReader says

    [[nodiscard]] std::optional<std::string> warning() const;
};

}  // namespace zabd::ops::subtree
