// The paths of many nodes, as a client gets them. Their size is known before they are written.
//
// Bounds    Each ancestor is visited once, however many of the nodes are below it. A path begins with a copy from an
//           earlier one.
// Use       The store does not change while the list is in use.
#pragma once

#include "znode/node_store.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::znode {

class PathList {
public:
    /// The arguments outlive this.
    PathList(const NodeStore& store, std::string_view prefix) : store_(store), prefix_(prefix) {}

    /// No effect unless the node's path begins with the prefix. Not for the root.
    void add(Slot slot);
    [[nodiscard]] std::size_t encoded_bytes() const { return encoded_bytes_; }
    /// Appends a vector of strings in ZooKeeper's encoding. Call it once.
    void encode(std::string& out);

private:
    struct Path {
        std::size_t size = 0;
        bool agrees = true;             // with the prefix, as far as both go
        const char* written = nullptr;  // during encode()
    };
    [[nodiscard]] Path ancestor_path(Slot slot);
    [[nodiscard]] Path extended(const Path& parent, std::string_view name) const;
    void write_path(const Node& node, char* begin, std::size_t size);

    const NodeStore& store_;
    std::string_view prefix_;
    boost::unordered_flat_map<Slot, Path> ancestors_;
    std::vector<Slot> listed_;
    std::size_t encoded_bytes_ = sizeof(std::int32_t);
};

}  // namespace zabd::znode
