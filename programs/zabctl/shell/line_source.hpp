// The source of the shell's lines: a terminal with line editing, or standard input.
#pragma once

#include "programs/zabctl/event_loop.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// The possible completions of the last word of a line.
struct Candidates {
    std::size_t typed = 0;  // number of characters of the word that are already typed
    std::vector<std::string> words;
    std::string_view suffix;  // to insert after the word if there is only one candidate; "/": the node has children
    bool quoted = false;      // inside quotes, so blanks need no backslash
};
using Complete = std::function<Candidates(std::string_view line)>;

class LineSource {
public:
    virtual ~LineSource() = default;
    /// The next line. Runs the event loop while it waits. Returns nullopt at the end of the input or after SIGTERM, and
    /// an empty line after Ctrl-C.
    virtual std::optional<std::string> read(const std::string& prompt) = 0;
    /// Prints lines, above the prompt if there is one.
    virtual void print(std::string_view lines) = 0;
    /// Adds the line to the history file.
    virtual void remember(const std::string& line) = 0;
    [[nodiscard]] virtual bool interactive() const = 0;
};

/// A line editor if standard input and output are a terminal; otherwise plain lines from standard input.
std::unique_ptr<LineSource> open_line_source(EventLoop& loop, Complete complete);

}  // namespace zabd::zabctl
