// Splits a script of bash into words and operators. Quotes and comments are removed, and nothing is expanded.
//
// Rules     Redirections and tests in [[ ]] are left out: they set no variable.
// Errors    "12: a quote is not closed". Also for a here-document, <( ) and (( )), which have a syntax of their own.
#pragma once

#include "base/result.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace zabd::server {

struct ShellPart {
    enum class Kind {
        kText,
        kVariable,          // $A, ${A}
        kDefaultIfUnset,    // ${A-otherwise}
        kDefaultIfEmpty,    // ${A:-otherwise}
        kAssigningDefault,  // ${A=otherwise}, ${A:=otherwise}
        kComputed,          // $(command), ${A%.*}, $1 and all the rest
    };
    Kind kind = Kind::kText;
    std::string text{};  // or the variable's name
    std::vector<ShellPart> otherwise{};
    std::string source{};  // of an expansion, as the script has it
};

struct ShellToken {
    std::string op{};                // an operator: ; && || | & ( ) or (). A line break is ;. Empty: this is a word
    std::vector<ShellPart> parts{};  // of a word. No two texts are adjacent
    std::size_t line = 0;            // of its first character, from 1

    /// The text of a word without expansions.
    [[nodiscard]] std::optional<std::string_view> literal() const;
};

/// The last token is an operator.
[[nodiscard]] Result<std::vector<ShellToken>> shell_tokens(std::string_view script);

/// The name of a variable with which the text begins; empty: none.
[[nodiscard]] std::string_view leading_name(std::string_view text);

}  // namespace zabd::server
