#include "wire/jute.hpp"

namespace zabd::wire {

void Encoder::put_counted(std::string_view content) {
    SizeCounter size;
    size.put_counted(content);
    InPlaceEncoder(extend(size.bytes)).put_counted(content);
}

char* Encoder::extend(std::size_t bytes) {
    const auto before = out_.size();
    const auto after = before + bytes;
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
