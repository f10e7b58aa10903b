#include "server/config/script_variables.hpp"

#include "server/config/key_sources.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <iterator>
#include <utility>

namespace zabd::server {
namespace {

constexpr std::size_t kValueBytesMax = 256 << 10;  // a value can double in each line

/// "-Dname=" of a property; empty for other flags.
std::string property_in(const std::string& flag) {
    return flag.starts_with("-D") ? flag.substr(0, flag.find('=')) + '=' : std::string();
}

}  // namespace

struct ScriptVariables::Word {
    std::string text;  // up to the doubt
    std::string place;
    std::string doubt{};     // "java.env:3: it runs a command". Empty: the word is certain
    bool may_split = false;  // the doubt may end this word and begin others

    bool operator==(const Word&) const = default;

    [[nodiscard]] bool may_be_zookeepers() const {
        const bool name_is_open = text.empty() || text == "-" || (text.starts_with("-D") && !text.contains('='));
        return may_split || (!doubt.empty() && name_is_open) || affects_zabd(text);
    }
    /// Other words, such as a path, may become a part of any flag.
    [[nodiscard]] bool is_for_the_jvm() const { return text.starts_with('-') && !may_be_zookeepers(); }
};

std::vector<ScriptVariables::Word> ScriptVariables::words_of(const Value& value) {
    std::vector<Word> words;
    Word word;
    bool only_gaps = true;
    const auto end_word = [&] {
        if (!std::exchange(only_gaps, true)) words.push_back(std::move(word));
        word = {};
    };
    for (const auto& piece : value) {
        if (piece.kind != Piece::Kind::kText) {
            const bool splits = piece.kind == Piece::Kind::kUnknown && !std::exchange(word.may_split, true);
            if (word.doubt.empty() || splits) word.doubt = piece.place + ": " + piece.text;
            only_gaps &= piece.kind == Piece::Kind::kGap;
            continue;
        }
        for (const char c : piece.text) {
            if (std::isspace(static_cast<unsigned char>(c)) != 0) {
                end_word();
                continue;
            }
            if (std::exchange(only_gaps, false)) word.place = piece.place;
            if (word.doubt.empty()) word.text += c;
        }
    }
    end_word();
    return words;
}

// --- reading values --------------------------------------------------------------------------------------------------

bool ScriptVariables::may_have_blanks(const Value& value) {
    return std::ranges::any_of(value, [](const Piece& piece) {
        return piece.kind == Piece::Kind::kUnknown ||
               (piece.kind == Piece::Kind::kText && piece.text.find_first_of(" \t\r\n") != piece.text.npos);
    });
}

bool ScriptVariables::may_give_blanks(std::string_view expansion) const {
    if (expansion.contains("-D") || expansion.starts_with("$'") ||
        (expansion.starts_with("${") && expansion.contains(' ')))
        return true;
    while (!expansion.empty()) {
        const auto name = leading_name(expansion);
        if (!name.empty() && may_have_blanks(find(std::string(name)).value_or(Value()))) return true;
        expansion.remove_prefix(std::max<std::size_t>(name.size(), 1));
    }
    return false;
}

std::optional<ScriptVariables::Value> ScriptVariables::find(const std::string& name) const {
    if (const auto known = values_.find(name); known != values_.end()) return known->second;
    const char* text = environment_(name.c_str());
    if (text == nullptr) return std::nullopt;
    return Value{{Piece::Kind::kText, text, name}};
}

ScriptVariables::Value ScriptVariables::expanded(std::span<const ShellPart> parts, const std::string& place) const {
    Value value;
    std::size_t bytes = 0;
    for (const auto& part : parts) {
        for (auto& piece : expanded(part, place)) {
            bytes += sizeof piece + piece.text.size();
            if (bytes > kValueBytesMax) return {{Piece::Kind::kUnknown, "its value is too long", place}};
            value.push_back(std::move(piece));
        }
    }
    return value;
}

ScriptVariables::Value ScriptVariables::expanded(const ShellPart& part, const std::string& place) const {
    using enum ShellPart::Kind;
    const auto computed = [&] {
        return Value{
            {may_give_blanks(part.source) ? Piece::Kind::kUnknown : Piece::Kind::kPart, "it computes a value", place}};
    };
    if (part.kind == kText) return {{Piece::Kind::kText, part.text, place}};
    if (part.kind == kComputed || part.kind == kAssigningDefault) return computed();
    auto value = find(part.text);
    if (part.otherwise.empty()) return value.value_or(Value{{Piece::Kind::kGap, part.text + " is not set", place}});
    if (!value) return expanded(part.otherwise, place);
    if (!std::ranges::all_of(*value, [](const Piece& one) { return one.kind == Piece::Kind::kText; }))
        return computed();
    const bool empty = std::ranges::all_of(*value, [](const Piece& one) { return one.text.empty(); });
    return empty && part.kind == kDefaultIfEmpty ? expanded(part.otherwise, place) : std::move(*value);
}

std::optional<std::string> ScriptVariables::text_of(std::span<const ShellPart> word) const {
    std::string text;
    for (const auto& piece : expanded(word, {})) {
        if (piece.kind != Piece::Kind::kText) return std::nullopt;
        text += piece.text;
    }
    return text;
}

Result<std::vector<JvmFlag>> ScriptVariables::flags_in(const std::string& name) const {
    std::vector<JvmFlag> flags;
    for (auto& word : words_of(find(name).value_or(Value()))) {
        if (!word.doubt.empty() && word.may_be_zookeepers())
            return failure(ErrorKind::kBadConfig,
                           fmt::format("{}, so the flags in {} are not certain", word.doubt, name));
        const auto property = property_in(word.text);
        const bool certain = word.doubt.empty() && !uncertain_properties_.contains(property);
        flags.push_back({.text = std::move(word.text), .place = std::move(word.place), .certain = certain});
    }
    return flags;
}

// --- setting values --------------------------------------------------------------------------------------------------

void ScriptVariables::assign(const std::string& name, std::span<const ShellPart> value, Runs runs,
                             const std::string& place) {
    store(name, expanded(value, place), runs, place);
}

void ScriptVariables::append(const std::string& name, std::span<const ShellPart> value, Runs runs,
                             const std::string& place) {
    std::vector<ShellPart> parts;
    if (find(name)) parts.push_back({ShellPart::Kind::kVariable, name});
    std::ranges::copy(value, std::back_inserter(parts));
    assign(name, parts, runs, place);
}

void ScriptVariables::unset(const std::string& name, Runs runs, const std::string& place) {
    if (runs != Runs::kOnce || set_at_any_time_.contains(name)) return store(name, {}, runs, place);
    values_[name].reset();
}

void ScriptVariables::store(const std::string& name, Value value, Runs runs, const std::string& place) {
    if (set_at_any_time_.contains(name)) return;
    if (runs == Runs::kConditionally) value = either(find(name).value_or(Value()), value, place);
    if (runs == Runs::kAtAnyTime) {
        value = {{Piece::Kind::kUnknown, "it sets a variable in a loop, a function or an array", place}};
        set_at_any_time_.insert(name);
    }
    values_[name] = std::move(value);
}

/// What is known of a variable that has one of two values.
ScriptVariables::Value ScriptVariables::either(const Value& before, const Value& after, const std::string& place) {
    constexpr const char* kWhy = "it sets a variable under a condition";
    auto words_before = words_of(before), words_after = words_of(after);
    const auto differs = std::ranges::mismatch(words_before, words_after);
    const auto doubt_properties = [&](auto word, auto end) {
        for (; word != end; ++word)
            if (word->is_for_the_jvm() && word->text.starts_with("-D"))
                uncertain_properties_.insert(property_in(word->text));
    };
    doubt_properties(differs.in1, words_before.end());
    doubt_properties(differs.in2, words_after.end());
    for (auto* words : {&words_before, &words_after}) std::erase_if(*words, std::mem_fn(&Word::is_for_the_jvm));
    const auto kind = may_have_blanks(before) || may_have_blanks(after) ? Piece::Kind::kUnknown : Piece::Kind::kPart;
    if (words_before != words_after) return {{kind, kWhy, place}};

    // The gaps at both ends are a doubt in any flag of which this value becomes a part.
    const Piece gap{Piece::Kind::kGap, kWhy, place}, blank{Piece::Kind::kText, " ", place};
    Value value{gap, blank};
    std::ranges::copy(before, std::back_inserter(value));
    value.insert(value.end(), {blank, gap});
    return value;
}

}  // namespace zabd::server
