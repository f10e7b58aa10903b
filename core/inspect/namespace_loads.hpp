// The traffic of each namespace, which is ZooKeeper's word for a child of the root with all below it.
//
// Bounds    kNamesMax namespaces have an entry. They must exist, and have a short name of letters, digits and "-_.".
//           All other traffic counts as kOtherNamespaces. A deleted namespace loses its entry when room is needed.
#pragma once

#include "core/inspect/load_stats.hpp"
#include "znode/tree.hpp"

#include <cstddef>
#include <string_view>

namespace zabd::core {

class NamespaceCounter {
public:
    static constexpr std::size_t kNamesMax = 64;
    static constexpr std::size_t kNameBytesMax = 64;

    /// The entry that counts this path, which may be any text.
    [[nodiscard]] NamespaceLoad& of(std::string_view path, const znode::Tree& tree);
    /// Allows one more search for deleted namespaces.
    void allow_sweep() { may_sweep_ = true; }
    /// Without `named`, all traffic is in kOtherNamespaces.
    [[nodiscard]] NamespaceLoads all(bool named) const;

private:
    NamespaceLoads named_;
    NamespaceLoad others_;
    NamespaceLoad swept_;  // keeps the sum from falling
    bool may_sweep_ = true;
};

}  // namespace zabd::core
