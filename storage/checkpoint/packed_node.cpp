#include "storage/checkpoint/packed_node.hpp"

#include "base/assert.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace zabd::storage {

namespace {

constexpr std::uint64_t kPackedIdMask = ~std::uint64_t{0} >> 1;
constexpr unsigned kVarintContinues = 0x80;
constexpr std::size_t kVarintBytesMax = 10;

/// Visits each number with an earlier one that is usually close to it. Only their difference is kept.
void visit_packed_numbers(auto& node, const auto& visit) {
    visit(node.parent, 0);
    visit(node.czxid.value, 0);
    visit(node.mzxid.value, node.czxid.value);
    visit(node.pzxid.value, node.czxid.value);
    visit(node.ctime_ms, 0);
    visit(node.mtime_ms, node.ctime_ms);
    visit(node.version, 0);
    visit(node.creations, 0);
    visit(node.aversion, 0);
    visit(node.owner, 0);
    visit(node.acl, 0);
}

/// Returns its end.
char* put_varint(char* at, std::uint64_t value) {
    for (; value >= kVarintContinues; value >>= 7) *at++ = static_cast<char>(value | kVarintContinues);
    *at = static_cast<char>(value);
    return at + 1;
}

std::uint64_t consume_varint(std::string_view& in) {
    std::uint64_t value = 0;
    for (unsigned shift = 0;; shift += 7) {
        const std::uint64_t byte = static_cast<unsigned char>(in.front());
        in.remove_prefix(1);
        value |= (byte % kVarintContinues) << shift;
        if (byte < kVarintContinues) return value;
    }
}

/// With its header, rounded up as allocators do: to one of four sizes for each power of two.
std::uint64_t allocation_of(const Bytes& bytes) {
    if (bytes.size() == 0) return 0;
    const std::uint64_t size = bytes.size() + 8;
    const auto step = std::max<std::uint64_t>(16, std::bit_floor(size) / 4);
    return (size + step - 1) & ~(step - 1);
}

}  // namespace

PackedNode::PackedNode(NodeImage&& image)
    : id_(std::to_underlying(image.record.id) & kPackedIdMask), data_changed_(image.data_changed && !image.deleted) {
    ZABD_ASSERT(id() == image.record.id);
    if (image.deleted) return;
    std::array<char, sizeof(NodeRecord) / sizeof(std::int32_t) * kVarintBytesMax> numbers;
    auto* end = put_varint(numbers.data(), image.record.name.size());
    visit_packed_numbers(image.record, [&](auto number, auto base) {
        end = put_varint(end, static_cast<std::uint64_t>(number) - static_cast<std::uint64_t>(base));
    });
    thread_local std::string packed;
    record_ = Bytes::copy_of(packed.assign(numbers.data(), end).append(image.record.name));
    data_ = std::move(image.data);
}

void PackedNode::supersede(PackedNode&& newer) {
    ZABD_ASSERT(!deleted() || newer.deleted());  // ids are never reused
    if (newer.deleted() || newer.data_changed()) {
        *this = std::move(newer);
    } else {
        record_ = std::move(newer.record_);
    }
}

NodeRecord PackedNode::record() const {
    NodeRecord node;
    node.id = id();
    if (deleted()) return node;
    auto in = record_.view();
    const auto name_size = consume_varint(in);
    visit_packed_numbers(node, [&](auto& number, auto base) {
        number = static_cast<std::remove_reference_t<decltype(number)>>(consume_varint(in) +
                                                                        static_cast<std::uint64_t>(base));
    });
    ZABD_ASSERT(in.size() == name_size);
    node.name = in;
    return node;
}

std::size_t PackedNode::name_bytes() const {
    auto in = record_.view();
    return deleted() ? 0 : consume_varint(in);
}

std::uint64_t PackedNode::heap_bytes() const { return allocation_of(record_) + allocation_of(data_); }

}  // namespace zabd::storage
