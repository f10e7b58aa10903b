// Splits a line of the shell into words at blanks.
//
// - A word that does not begin with a quote is used as typed, as in zkCli.sh: {"a":1}, D:\new, it's, a;b. Exception: a
//   backslash before a blank is removed and makes the blank part of the word.
// - A word that begins with { or [ extends to the matching bracket and may contain blanks: {"a": [1, 2]}.
// - A word that begins with ' or " is quoted as in sh: 'a b', "say \"yes\"", 'it'\''s'. Outside '...', a backslash
//   escapes a blank, a quote, a backslash or a semicolon; before other characters it is literal. The same rules apply
//   to a word with a quoted blank after one of = / : , as in name='a b' or /dir/'a b'.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::zabctl {

/// The error message for an unclosed quote (`open_quote`).
inline constexpr const char* kOpenQuote =
    "a quote is not closed; inside \"...\" write \\\" for a quote and \\\\ for a backslash; '...' has no escapes";

struct Words {
    std::vector<std::string> words;
    /// Offset in the line at which the last word begins, including its quote. The line's size if the line ends between
    /// words.
    std::size_t last_at = 0;
    bool open_quote = false;  // the line ends inside quotes
};

[[nodiscard]] Words split_words(std::string_view line);

/// The words of a line for CommandLine. All text after `multi` stays one word, because split_operations() splits it.
[[nodiscard]] Words split_command(std::string_view line);

struct Operations {
    std::vector<std::vector<std::string>> operations;  // the words of each operation, at least one
    std::vector<std::size_t> lines;                    // where each begins, from 1
    bool open_quote = false;
};

/// Whether a newline separates operations, as in a file, or is an ordinary blank.
enum class LineEnd : std::uint8_t { kBlank, kSeparator };

/// The operations of a `multi`. A semicolon separates operations if it is at the end of a word or if the name of an
/// operation follows it; elsewhere it is part of the word. A # at the beginning of an operation starts a comment, which
/// extends to the end of the line.
[[nodiscard]] Operations split_operations(std::string_view text, LineEnd line_end);

}  // namespace zabd::zabctl
