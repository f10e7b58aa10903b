#include "base/plain_text.hpp"

#include "base/text.hpp"

namespace zabd {

Result<std::string> plain_text(std::string_view bytes, LoneCr lone_cr) {
    const bool begins_with_wide_ascii = bytes.size() >= 2 && (bytes[0] == '\0') != (bytes[1] == '\0');
    if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff") || begins_with_wide_ascii)
        return failure(ErrorKind::kMalformed, "is in UTF-16. Convert it with iconv -f UTF-16 -t UTF-8");
    if (lone_cr == LoneCr::kRefused && trimmed(bytes.substr(0, bytes.find('\n')), "\r").contains('\r'))
        return failure(ErrorKind::kMalformed, R"(has lines that end with CR alone. Convert it with tr '\r' '\n')");
    bytes = without_byte_order_mark(bytes);
    std::string text;
    for (auto end = bytes.find("\r\n"); end != bytes.npos; end = bytes.find("\r\n")) {
        text += bytes.substr(0, end);
        bytes.remove_prefix(end + 1);
    }
    return text.append(bytes);
}

Result<std::string> plain_line(std::string line, bool is_first) {
    if (line.ends_with('\r')) line.pop_back();
    if (is_first) return plain_text(line);
    return line;
}

}  // namespace zabd
