#include "server/convert/large_nodes.hpp"

#include "base/text.hpp"

#include <fmt/format.h>

namespace zabd::server {

void LargeNodes::add(const NodeRecord& record, std::size_t data_bytes) {
    constexpr std::size_t kSetDataBytesMin = 21;  // header, two lengths, version and a slash
    if (kSetDataBytesMin + record.name.size() + data_bytes <= frame_bytes_max_) return;
    ++count_;
    if (data_bytes < largest_bytes_) return;
    largest_bytes_ = data_bytes;
    largest_name_ = record.name;
}

void LargeNodes::add(const StateImages& images) {
    for (const auto& node : images.nodes) add(node.record, node.data.size());
}

std::optional<std::string> LargeNodes::warning() const {
    if (count_ == 0) return std::nullopt;
    return fmt::format(
        "some nodes are too large to be written again with jute.maxbuffer={}: nodes={}. The largest is named '{}' and "
        "has {} bytes. Raise jute.maxbuffer on all members, and allow for the path",
        frame_bytes_max_, count_, printable(largest_name_), largest_bytes_);
}

}  // namespace zabd::server
