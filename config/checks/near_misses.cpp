#include "config/checks/near_misses.hpp"

#include "base/suggestions.hpp"
#include "base/text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <functional>
#include <span>

namespace zabd::config {
namespace {

using NameWords = std::vector<std::string>;

constexpr std::size_t kSpellingBytesMin = 6;  // shorter names are close to too many others
constexpr std::size_t kLongKeyBytes = 12;     // ssl.quorum.x is no continuation of sslQuorum

/// "sessionRequireClientSASLAuth" has session, require, client, sasl and auth.
NameWords words_of_name(std::string_view name) {
    const auto is = [name](int (*kind)(int), std::size_t at) {
        return at < name.size() && kind(static_cast<unsigned char>(name[at])) != 0;
    };
    NameWords words;
    for (std::size_t at = 0; at < name.size(); ++at) {
        if (!is(::isalnum, at)) continue;
        const bool follows_separator = at == 0 || !is(::isalnum, at - 1);
        if (follows_separator || (is(::isupper, at) && (is(::islower, at - 1) || is(::islower, at + 1))))
            words.emplace_back();
        words.back() += lowered(name.substr(at, 1));
    }
    return words;
}

std::string letters_of(std::span<const std::string> words) { return fmt::format("{}", fmt::join(words, "")); }

/// Removes "-Dzookeeper.", "ZOO_" and the like, also repeated or misspelt.
std::string_view without_product(std::string_view name) {
    static constexpr std::array<std::string_view, 4> kShort{"zoo", "dzoo", "zk", "dzk"};
    const std::array<std::string, 4> products{"zookeeper", "dzookeeper", "zabd", "dzabd"};
    for (auto end = name.find_first_of("._"); end != name.npos; end = name.find_first_of("._")) {
        const auto first = letters_of(words_of_name(name.substr(0, end)));
        if (std::ranges::count(kShort, first) == 0 && closest_name(first, products).empty()) break;
        name.remove_prefix(end + 1);
    }
    return name;
}

/// A name, as far as comparisons see it.
struct Spelling {
    explicit Spelling(std::string_view name)
        : words(words_of_name(without_product(name))), letters(letters_of(words)) {}

    NameWords words;
    std::string letters;
};

/// One key of the table beside the name that was typed.
class KeyComparison {
public:
    KeyComparison(std::string_view key, std::string_view name, std::string_view compared)
        : key_(key), name_(name), compared_(compared), meant_(key), typed_(compared) {}

    [[nodiscard]] std::string key() const {
        if (!key_.ends_with('*') || compared_.size() == name_.size()) return std::string(key_);
        return std::string(key_.substr(0, key_.size() - 1)).append(name_.substr(compared_.size() + 1));
    }

    /// Up to the limit of closest_name().
    [[nodiscard]] bool is_close() const {
        if (meant_.letters.size() < kSpellingBytesMin && without_product(name_) == name_)
            return typed_.letters == meant_.letters;
        return !closest_name(typed_.letters, {&meant_.letters, 1}).empty();
    }
    [[nodiscard]] bool is_closer_than(const KeyComparison& other) const {
        const std::array both{other.meant_.letters, meant_.letters};  // in a tie, the first one wins
        return closest_name(typed_.letters, both) != both.front();
    }
    [[nodiscard]] bool is_reordered() const { return std::ranges::is_permutation(typed_.letters, meant_.letters); }

    [[nodiscard]] bool lacks_a_word() const {
        if (meant_.words.size() < 3) return false;
        for (std::size_t at = 0; at < meant_.words.size(); ++at) {
            auto rest = meant_.words;
            rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(at));
            if (letters_of(rest) == letters_of(typed_.words)) return true;
        }
        return false;
    }

    [[nodiscard]] bool has_longer_or_shorter_words() const {
        const auto alike = [](const std::string& one, const std::string& other) {
            return one.starts_with(other) || other.starts_with(one);
        };
        return meant_.words.size() > 1 && std::ranges::equal(typed_.words, meant_.words, alike);
    }

    [[nodiscard]] bool goes_on_after_the_key() const {
        return meant_.letters.size() >= kLongKeyBytes && typed_.letters.starts_with(meant_.letters);
    }

    /// The end is the key's last part if that has several words, such as superDigest, or else its last two words.
    [[nodiscard]] bool has_the_same_end() const {
        const auto count = std::max<std::size_t>(2, words_of_name(key_.substr(key_.rfind('.') + 1)).size());
        return count <= meant_.words.size() &&
               typed_.letters.ends_with(letters_of(std::span(meant_.words).last(count)));
    }

private:
    std::string_view key_;
    std::string_view name_;
    std::string_view compared_;  // the name, or its part before what a * would match
    Spelling meant_;
    Spelling typed_;
};

}  // namespace

std::vector<std::string> access_keys_like(const KeyTable& keys, std::string_view name, Addressee addressee) {
    std::vector<KeyComparison> candidates;
    std::vector<KeyComparison> close;  // of all keys
    for (const auto key : keys.names()) {
        const KeyComparison whole(key, name, name);
        if (whole.is_close()) close.push_back(whole);
        if (!keys.has(key, &KeyTraits::controls_access)) continue;
        if (key.ends_with('*') && name.contains('.'))
            candidates.emplace_back(key, name, name.substr(0, name.rfind('.')));
        candidates.push_back(whole);
    }
    const auto those = [&](const auto& holds) {
        std::vector<std::string> found;
        for (const auto& candidate : candidates)
            if (std::invoke(holds, candidate)) found.push_back(candidate.key());
        return found;
    };
    auto found = those([&](const KeyComparison& candidate) {
        return candidate.is_close() &&
               std::ranges::none_of(close, [&](const auto& other) { return other.is_closer_than(candidate); });
    });
    if (!found.empty() || !close.empty()) return found;
    found = those(&KeyComparison::is_reordered);
    if (addressee == Addressee::kAnybody && without_product(name) == name) return found;
    for (const auto rule : {&KeyComparison::lacks_a_word, &KeyComparison::has_longer_or_shorter_words,
                            &KeyComparison::goes_on_after_the_key, &KeyComparison::has_the_same_end})
        if (found.empty()) found = those(rule);
    return found;
}

}  // namespace zabd::config
