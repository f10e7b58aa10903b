#include "wire/jute.hpp"

namespace zabd::wire {
namespace {

/// Apart, so that the usual case saves no registers.
[[gnu::noinline]] char* grow_and_extend(std::string& out, std::size_t bytes) {
    out.reserve(out.size() + bytes);
    return Encoder(out).extend(bytes);
}

}  // namespace

void Encoder::put_counted(std::string_view content) {
    SizeCounter size;
    size.put_counted(content);
    InPlaceEncoder(extend(size.bytes)).put_counted(content);
}

char* Encoder::extend(std::size_t bytes) {
    const auto before = out_.size();
    const auto after = before + bytes;
    if (after > out_.capacity()) return grow_and_extend(out_, bytes);
    out_.resize_and_overwrite(after, [after](char*, std::size_t) { return after; });  // g++ 12 may pass the capacity
    return out_.data() + before;
}

std::optional<std::size_t> Decoder::get_count(std::size_t element_bytes_min) {
    const auto count = get_int();
    if (failed_ || count == -1) return std::nullopt;
    if (count < 0) return 0;
    if (static_cast<std::uint64_t>(count) * element_bytes_min > in_.size()) {
        fail();
        return std::nullopt;
    }
    return static_cast<std::size_t>(count);
}

}  // namespace zabd::wire
