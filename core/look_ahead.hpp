// Finds the paths in requests and transactions that are about to be handled, and prefetches their nodes.
//
// Effects   none but on time. So nothing is checked: a body that begins with a string is taken to begin with a path.
#pragma once

#include "core/unapplied.hpp"
#include "znode/prefetch.hpp"

#include <string_view>

namespace zabd::core {

/// `frames` have their length prefixes, and may be any bytes.
void prefetch_for_requests(std::string_view frames, const znode::Tree& tree, const znode::Overlay& overlay);

/// For the first Prefetch::kPathsMax of them.
void prefetch_for_transactions(const Unapplied& transactions, const znode::Tree& tree);

}  // namespace zabd::core
