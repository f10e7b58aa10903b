#include "wire/packet_splitter.hpp"

#include "wire/stream_decoder.hpp"

#include <utility>

namespace zabd::wire {
namespace {

using Status = StreamDecoder::Status;

bool known_type(std::int32_t type) {
    return (type >= static_cast<std::int32_t>(PacketType::kRequest) &&
            type <= static_cast<std::int32_t>(PacketType::kInformAndActivate)) ||
           (type >= static_cast<std::int32_t>(PacketType::kAlive) &&
            type <= static_cast<std::int32_t>(PacketType::kLineChecked));
}

/// Fields of an encoded packet, with views into its bytes.
struct Layout {
    std::int32_t type = 0;
    std::int64_t zxid = 0;
    std::optional<std::string_view> data;
    std::optional<std::size_t> identities_count;
    std::size_t identities_begin = 0;
};

void find_identities(StreamDecoder& in, Layout& layout, std::size_t bytes_max) {
    layout.identities_count = in.get_count(kIdentitiesMax);
    layout.identities_begin = in.bytes();
    for (std::size_t i = 0; in.whole() && i < layout.identities_count.value_or(0); ++i) {
        (void)in.get_counted();
        (void)in.get_counted();
        if (in.whole() && in.bytes() - layout.identities_begin > bytes_max) in.fail();
    }
}

std::vector<Id> identities_at(std::string_view bytes, std::size_t count) {
    StreamDecoder in(bytes, bytes.size());
    std::vector<Id> identities(count);
    for (auto& identity : identities) {
        identity.scheme = in.get_counted().value_or(std::string_view());
        identity.id = in.get_counted().value_or(std::string_view());
    }
    return identities;
}

}  // namespace

void PacketSplitter::feed(std::string_view bytes) {
    if (failed_) return;
    // Moves the unread bytes only if more than half of the buffer has been read: amortized O(1) per byte.
    if (begin_ > kept_.size() / 2) {
        kept_.erase(0, begin_);
        begin_ = 0;
    }
    kept_.append(bytes);
}

std::optional<QuorumPacket> PacketSplitter::next() {
    const auto bytes = std::string_view(kept_).substr(begin_);
    if (failed_ || bytes.empty()) return std::nullopt;
    StreamDecoder in(bytes, data_bytes_max_);
    Layout layout;
    layout.type = in.get_int();
    if (in.whole() && !known_type(layout.type)) in.fail();
    layout.zxid = in.get_long();
    layout.data = in.get_counted();
    find_identities(in, layout, data_bytes_max_);
    if (in.status() == Status::kMalformed) {
        failed_ = true;
        std::string().swap(kept_);
        begin_ = 0;
    }
    if (!in.whole()) return std::nullopt;

    QuorumPacket packet{.type = static_cast<PacketType>(layout.type),
                        .zxid = Zxid{static_cast<std::uint64_t>(layout.zxid)},
                        .data = Bytes::copy_of(layout.data)};
    if (layout.identities_count) {
        const auto end = in.bytes();
        packet.identities = identities_at(bytes.substr(layout.identities_begin, end - layout.identities_begin),
                                          *layout.identities_count);
    }
    begin_ += in.bytes();
    return packet;
}

std::string PacketSplitter::release_unread() {
    kept_.erase(0, std::exchange(begin_, 0));
    return std::exchange(kept_, {});
}

}  // namespace zabd::wire
