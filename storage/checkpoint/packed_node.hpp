// The image of a node, in about half the memory of a NodeImage. Millions of them may wait for the checkpoint.
//
// Format    The record's numbers have variable length. It is never stored, so it may change.
// Effects   none.
#pragma once

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "base/state_images.hpp"

#include <cstddef>
#include <cstdint>

namespace zabd::storage {

class PackedNode {
public:
    explicit PackedNode(NodeImage&& image);

    /// Becomes `newer`, an image of the same node. Keeps its own data if `newer` has not changed them.
    void supersede(PackedNode&& newer);

    [[nodiscard]] NodeId id() const { return NodeId{id_}; }
    [[nodiscard]] bool deleted() const { return record_.null(); }
    [[nodiscard]] bool data_changed() const { return data_changed_ != 0; }
    [[nodiscard]] const Bytes& data() const { return data_; }
    /// Of a deleted node: only the id.
    [[nodiscard]] NodeRecord record() const;
    [[nodiscard]] std::size_t name_bytes() const;
    [[nodiscard]] NodeImage unpacked() const { return {record(), deleted(), data_changed(), data_}; }

    /// What it keeps allocated. The data count, although the tree shares them until the node changes again.
    [[nodiscard]] std::uint64_t heap_bytes() const;
    void prefetch() const {
        record_.prefetch_count();
        data_.prefetch();
    }

private:
    std::uint64_t id_ : 63;
    std::uint64_t data_changed_ : 1;
    Bytes record_;
    Bytes data_;
};

}  // namespace zabd::storage
