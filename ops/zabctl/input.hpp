// The files that commands read. The name "-" means standard input.
//
// Errors    Failure (kFailed).
#pragma once

#include <chrono>
#include <string>

namespace zabd::zabctl {

/// The bytes as they are, for a node's data.
[[nodiscard]] std::string read_file(const std::string& name);
/// Lines that a person wrote (base/text_decoder.hpp).
[[nodiscard]] std::string read_lines(const std::string& name);

/// Whether standard input is a pipe or a file with data. Reads nothing. A pipe that was made for this process may be
/// slow, so it counts unless it ends within `patience`. An idle one that the caller has only passed on does not count.
[[nodiscard]] bool input_is_piped(std::chrono::milliseconds patience);

}  // namespace zabd::zabctl
