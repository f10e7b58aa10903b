#include "core/clients/wide_xids.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <algorithm>
#include <string>

namespace zabd::core {
namespace {

Xid narrow_xid(std::int64_t wide) { return static_cast<Xid>(wide > 0 ? (wide - 1) % INT32_MAX + 1 : wide); }

}  // namespace

void WideXids::narrow(std::string_view frame, std::string& narrowed) {
    wire::Decoder in(frame);
    const auto wide = in.get_long();
    const auto op = static_cast<wire::OpCode>(in.get_int());
    narrowed.clear();
    if (in.failed()) return;
    wire::Encoder out(narrowed);
    wire::encode(out, wire::RequestHeader{narrow_xid(wide), op});
    out.put_raw(in.rest());
    if (wide > 0 && op != wire::OpCode::kPing) unanswered_.push_back(wide);
}

/// The frames move to the end of the enlarged buffer, and from there to their places, so a large reply needs no copy.
void WideXids::widen(std::string& bytes, std::size_t begin) {
    constexpr std::size_t kMore = sizeof(std::int64_t) - sizeof(Xid);
    std::size_t gap = 0;
    for (wire::Decoder in(std::string_view(bytes).substr(begin)); !in.rest().empty(); gap += kMore) {
        const auto frame = in.get_counted();
        ZABD_ASSERT(frame && frame->size() >= sizeof(Xid));
    }
    bytes.insert(begin, gap, '\0');
    for (auto* at = &bytes[begin]; gap != 0; gap -= kMore) {
        wire::Decoder in({at + gap, sizeof(std::int32_t) + sizeof(Xid)});
        const auto frame_bytes = static_cast<std::size_t>(in.get_int());
        const auto xid = take(in.get_int());
        wire::InPlaceEncoder out(at);
        out.put_int(static_cast<std::int32_t>(frame_bytes + kMore));
        out.put_long(xid);
        at += sizeof(std::int32_t) + sizeof xid;
        const auto rest = frame_bytes - sizeof(Xid);
        if (gap != kMore) std::char_traits<char>::move(at, at + gap - kMore, rest);
        at += rest;
    }
}

std::int64_t WideXids::take(Xid xid) {
    const auto found = xid > 0 ? std::ranges::find(unanswered_, xid, narrow_xid) : unanswered_.end();
    if (found == unanswered_.end()) return xid;
    const auto wide = *found;
    unanswered_.erase(found);
    return wide;
}

}  // namespace zabd::core
