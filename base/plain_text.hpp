// Text as editors save it, for parsers whose lines end with \n. Every file that people write goes through it.
//
// Format    UTF-8's byte order mark is dropped, and CRLF becomes \n. Other bytes stay as they are, so a password in
//           Latin-1 still matches.
// Errors    kMalformed for UTF-16, and for lines that end with CR alone. The text continues a file's name: "is in
//           UTF-16...".
#pragma once

#include "base/result.hpp"

#include <string>
#include <string_view>

namespace zabd {

enum class LoneCr {
    kRefused,  // in the first line, because the parser would take the whole text for that line
    kKept,     // the parser ends a line there, as that of Java's properties does
};

[[nodiscard]] Result<std::string> plain_text(std::string_view bytes, LoneCr lone_cr = LoneCr::kRefused);

/// The same for one line of a stream, without its \n.
[[nodiscard]] Result<std::string> plain_line(std::string line, bool is_first);

}  // namespace zabd
