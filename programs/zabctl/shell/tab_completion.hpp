// Completes the last word of a line, of our shell or of bash: a command, a flag or a path.
#pragma once

#include "programs/zabctl/context.hpp"
#include "programs/zabctl/event_loop.hpp"
#include "programs/zabctl/shell/line_source.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// For a path, lists the siblings on the server; returns no candidates if that takes longer than a second.
[[nodiscard]] Candidates complete(EventLoop& loop, Context& context, std::string_view line);

/// For bash. `words` are zabctl's arguments up to the cursor, including the incomplete one. For a path it connects to a
/// server, for a second at most. Returns nullopt where something else is expected, such as a file.
[[nodiscard]] std::optional<std::vector<std::string>> complete(EventLoop& loop, std::vector<std::string> words);

}  // namespace zabd::zabctl
