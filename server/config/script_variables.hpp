// The variables of a shell script under static analysis. Each value consists of known text and uncertain parts.
//
// - The output of a command is uncertain, and so is whatever a branch, a loop or a function assigns. That is an error
//   only where it could form one of ZooKeeper's flags. So `-Xmx$(...)` is accepted, and so is a branch that only adds
//   or replaces flags of the JVM itself.
// - A computed value is assumed to be one word, unless its expression contains -D or a variable with blanks.
// - Between flags, an unset variable is empty. Inside one of ZooKeeper's flags it is uncertain, because ZooKeeper's own
//   scripts might have set it.
#pragma once

#include "base/result.hpp"
#include "server/config/jvm_flags.hpp"
#include "server/config/shell_tokens.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::server {

/// How often a command runs, from most to least certain.
enum class Runs { kOnce, kConditionally, kAtAnyTime };

class ScriptVariables {
public:
    explicit ScriptVariables(GetEnvironment environment) : environment_(std::move(environment)) {}

    /// `place`: "java.env:3".
    void assign(const std::string& name, std::span<const ShellPart> value, Runs runs, const std::string& place);
    void append(const std::string& name, std::span<const ShellPart> value, Runs runs, const std::string& place);
    void unset(const std::string& name, Runs runs, const std::string& place);

    /// nullopt: it is not certain.
    [[nodiscard]] std::optional<std::string> text_of(std::span<const ShellPart> word) const;
    /// The words of a variable. Fails, with the place and the doubt, if one of ZooKeeper's flags is not certain. Flags
    /// of the JVM that are not certain are left out, or cut where the doubt begins.
    [[nodiscard]] Result<std::vector<JvmFlag>> flags_in(const std::string& name) const;

private:
    struct Piece {
        enum class Kind {
            kText,
            kGap,      // nothing, or flags for the JVM itself
            kPart,     // some text without blanks
            kUnknown,  // anything, also whole flags
        };
        Kind kind = Kind::kText;
        std::string text;  // or why it is not known
        std::string place;
    };
    using Value = std::vector<Piece>;
    struct Word;

    [[nodiscard]] static std::vector<Word> words_of(const Value& value);
    [[nodiscard]] static bool may_have_blanks(const Value& value);
    [[nodiscard]] bool may_give_blanks(std::string_view expansion) const;
    [[nodiscard]] std::optional<Value> find(const std::string& name) const;
    [[nodiscard]] Value expanded(std::span<const ShellPart> parts, const std::string& place) const;
    [[nodiscard]] Value expanded(const ShellPart& part, const std::string& place) const;
    [[nodiscard]] Value either(const Value& before, const Value& after, const std::string& place);
    void store(const std::string& name, Value value, Runs runs, const std::string& place);

    GetEnvironment environment_;
    std::map<std::string, std::optional<Value>> values_;  // hide the environment's. nullopt: unset
    std::set<std::string> set_at_any_time_;               // permanently unknown
    std::set<std::string> uncertain_properties_;          // "-Dapp.password=", of branches
};

}  // namespace zabd::server
