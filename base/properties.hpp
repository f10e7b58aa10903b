// Parses Java properties files, the syntax of zoo.cfg.
//
//   # or ! begins a comment line                     key=value  key:value  key value
//   a backslash at the end joins it with the next    \t \n \r \f \\ \uXXXX and \ before any other character
//
// Unlike Java, this removes spaces at the end of a value, because ZooKeeper trims values.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace zabd {

struct Property {
    std::string key;
    std::string value;
    std::size_t line = 0;  // of its first character, from 1
};

/// Returns all lines in the file's order, including repeated keys. An invalid \u escape gives ErrorKind::kBadConfig
/// with `name`:line.
Result<std::vector<Property>> parse_properties(std::string_view text, const std::string& name);

/// Removes the properties that begin at the lines with these `numbers`. `lines` take the place of the first, or else go
/// last. Another line can be appended to the result.
[[nodiscard]] std::string replace_properties(std::string_view text, const std::set<std::size_t>& numbers,
                                             std::string_view lines);

/// With the escapes that a value needs.
[[nodiscard]] std::string property_value(std::string_view text);

/// The syntax has no comments after a value, but people write them. This cuts one off: it begins with a blank and a #
/// that no digit follows, unlike in "CN=Build #2".
[[nodiscard]] std::string_view without_trailing_comment(std::string_view value);

}  // namespace zabd
