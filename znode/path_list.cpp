#include "znode/path_list.hpp"

#include "base/assert.hpp"
#include "base/big_endian.hpp"
#include "wire/jute.hpp"

#include <algorithm>

namespace zabd::znode {

void PathList::add(Slot slot) {
    const auto& node = store_.at(slot);
    const auto path = extended(ancestor_path(node.parent), node.name());
    if (!path.agrees || path.size < prefix_.size()) return;
    listed_.push_back(slot);
    encoded_bytes_ += sizeof(std::int32_t) + path.size;
}

PathList::Path PathList::ancestor_path(Slot slot) {
    std::vector<Slot> unknown;
    for (; store_.at(slot).parent != kNoSlot && !ancestors_.contains(slot); slot = store_.at(slot).parent)
        unknown.push_back(slot);
    auto path = ancestors_[slot];  // the root's is empty
    for (; !unknown.empty(); unknown.pop_back()) {
        path = extended(path, store_.at(unknown.back()).name());
        ancestors_.emplace(unknown.back(), path);
    }
    return path;
}

PathList::Path PathList::extended(const Path& parent, std::string_view name) const {
    const auto wanted = prefix_.substr(std::min(parent.size, prefix_.size()), 1 + name.size());
    const bool agrees = wanted.empty() || (wanted.front() == '/' && name.starts_with(wanted.substr(1)));
    return {.size = parent.size + 1 + name.size(), .agrees = parent.agrees && agrees};
}

void PathList::encode(std::string& out) {
    char* next = wire::Encoder(out).extend(encoded_bytes_);
    const auto put_count = [&](std::size_t count) {
        store_big_endian(next, static_cast<std::uint32_t>(count));
        next += sizeof(std::uint32_t);
    };
    put_count(listed_.size());
    for (const auto slot : listed_) {
        const auto& node = store_.at(slot);
        const auto size = ancestors_.at(node.parent).size + 1 + node.name().size();
        put_count(size);
        write_path(node, next, size);
        next += size;
    }
    ZABD_ASSERT(next == out.data() + out.size());  // add() has counted exactly these bytes
}

void PathList::write_path(const Node& node, char* begin, std::size_t size) {
    for (const auto* level = &node; size != 0; level = &store_.at(level->parent)) {
        auto& parent = ancestors_.at(level->parent);
        size = parent.size;
        begin[size] = '/';
        std::ranges::copy(level->name(), begin + size + 1);
        if (parent.written) {
            std::copy_n(parent.written, size, begin);
            return;
        }
        parent.written = begin;
    }
}

}  // namespace zabd::znode
