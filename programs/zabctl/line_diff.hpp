// The lines in which two values differ, for people.
//
// Format    As `diff -U0`: a heading "@@ -3,1 +3,2 @@", and lines that begin with - or +. Control characters are always
//           escaped, because the log of a pipeline ends up on a terminal too. Of binary data it only says so.
// Bounds    If thousands of lines lie between the first and the last difference, they may all be shown as replaced.
#pragma once

#include <string>
#include <string_view>

namespace zabd::zabctl {

/// Each line ends with a newline.
[[nodiscard]] std::string line_diff(std::string_view before, std::string_view after);

}  // namespace zabd::zabctl
