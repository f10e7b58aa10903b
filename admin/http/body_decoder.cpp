#include "admin/http/body_decoder.hpp"

#include "base/number.hpp"
#include "base/text.hpp"

#include <algorithm>
#include <utility>

namespace zabd::admin::http {

BodyDecoder::BodyDecoder(std::optional<std::uint64_t> length)
    : data_bytes_left_(length.value_or(0)), next_(length ? Line::kNone : Line::kChunkSize) {}

bool BodyDecoder::feed(std::string_view bytes, std::string& body) {
    while (!bytes.empty() && !done()) {
        if (const auto data = bytes.substr(0, std::min<std::uint64_t>(data_bytes_left_, bytes.size())); !data.empty()) {
            body.append(data);
            bytes.remove_prefix(data.size());
            data_bytes_left_ -= data.size();
            decoded_bytes_ += data.size();
            framing_bytes_ = 0;
            continue;
        }
        if (++framing_bytes_ > kFramingBytesMax) return false;
        line_ += bytes.front();
        bytes.remove_prefix(1);
        if (line_.ends_with('\n') && !parse_line(std::exchange(line_, {}))) return false;
    }
    return true;
}

bool BodyDecoder::parse_line(std::string_view line) {
    if (!line.ends_with("\r\n")) return false;
    line.remove_suffix(2);
    if (line.contains('\r')) return false;
    if (next_ == Line::kTrailer) {
        if (line.empty()) next_ = Line::kNone;
        return true;
    }
    if (next_ == Line::kChunkEnd) {
        next_ = Line::kChunkSize;
        return line.empty();
    }
    const auto size = take_number<std::uint64_t>(line, 16);
    const auto extensions = trimmed(line);
    if (!size || !(extensions.empty() || extensions.starts_with(';'))) return false;
    data_bytes_left_ = *size;
    next_ = *size == 0 ? Line::kTrailer : Line::kChunkEnd;
    return true;
}

}  // namespace zabd::admin::http
