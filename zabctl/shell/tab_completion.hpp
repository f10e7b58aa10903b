// Completes the last word of a line, of our shell or of bash: a command, a flag or a path.
#pragma once

#include "zabctl/context.hpp"
#include "zabctl/event_loop.hpp"
#include "zabctl/shell/line_source.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// For a path, lists the siblings on the server; returns no candidates if that takes longer than a second.
[[nodiscard]] Candidates complete(EventLoop& loop, Context& context, std::string_view line);

/// `words`: the arguments of zabctl up to the cursor, the last of which is being typed. The same for paths, after a second
/// at most to connect. nullopt where something else is expected, such as a file.
[[nodiscard]] std::optional<std::vector<std::string>> complete(EventLoop& loop, std::vector<std::string> words);

}  // namespace zabd::zabctl
