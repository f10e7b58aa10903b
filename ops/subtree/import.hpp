// Imports nodes, as tree.hpp describes.
#pragma once

#include "ops/subtree/tree.hpp"

#include <map>

namespace zabd::ops::subtree {

enum class Existing : std::uint8_t { kFail, kSkip, kOverwrite };
inline const std::map<std::string, Existing> kExistingNames{
    {"fail", Existing::kFail}, {"skip", Existing::kSkip}, {"overwrite", Existing::kOverwrite}};

/// Whether a node that exists is written. The path that a lock has created always is: it would go with the lock.
[[nodiscard]] bool overwrites(Existing existing, const wire::Stat& found);

/// `nodes` have absolute paths, parents first. Adds to `written`, so a large import may take several calls.
boost::asio::awaitable<void> import_nodes(Tree& tree, std::vector<ExportedNode> nodes, Existing existing,
                                          Written& written);

}  // namespace zabd::ops::subtree
