// The operations of a transaction that write a node as it was exported or read.
#pragma once

#include "ops/subtree/export_reader.hpp"
#include "recipes/subtree/transaction.hpp"

namespace zabd::ops::subtree {

using recipes::subtree::Bounds, recipes::subtree::Condition, recipes::subtree::Failure, recipes::subtree::Transaction;

/// With the node's ACL and kind, which must not be kEphemeral.
void add_create(Transaction& part, const ExportedNode& node);

/// Advances the sequence counter of `path` by one, with a child that is deleted at once. The protocol has no other way.
void add_advance(Transaction& part, const std::string& path);

/// How many children were ever created below a node. It is the number of the next sequential one.
[[nodiscard]] std::int64_t creations_of(const wire::Stat& stat);

}  // namespace zabd::ops::subtree
