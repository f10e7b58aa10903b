#include "config/key_values.hpp"

#include "base/base64.hpp"
#include "base/config_number.hpp"
#include "base/host_port.hpp"
#include "base/number.hpp"
#include "base/suggestions.hpp"
#include "base/system/file_call.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "config/checks/mistakes.hpp"
#include "storage/layout.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace zabd::config {

KeyValue KeyValue::checked_by(Check check) const {
    const auto checked = [inner = parse, check](KeyInput input) {
        auto outcome = inner(input);
        return outcome.kind == KeyOutcome::Kind::kAccepted ? check(input.value) : outcome;
    };
    return {checked, show};
}

KeyValue KeyValue::noted_in(bool& is_set) const {
    const auto noted = [inner = parse, &is_set](KeyInput input) {
        auto outcome = inner(input);
        is_set = outcome.kind == KeyOutcome::Kind::kAccepted;
        return outcome;
    };
    return {noted, show};
}

KeyValue KeyValue::shown_by(Show other) const { return {parse, std::move(other)}; }

KeyValue KeyValue::secret() const {
    return {[inner = parse](KeyInput input) { return with_secret_value(inner(input)); },
            [inner = show] { return inner().empty() ? "" : "***"; }};
}

KeyValue as_checked(KeyValue::Check check) {
    return {[check](KeyInput input) { return check(input.value); }};
}

// --- numbers and durations -------------------------------------------------------------------------------------------

namespace {

/// For a number with a unit, such as 2s or 4MB.
std::string unit_advice(std::string_view value, std::string_view unit) {
    using Units = std::map<std::string, std::int64_t>;
    const Units times{{"ms", 1}, {"s", 1000}, {"seconds", 1000}, {"m", 60'000}, {"min", 60'000}, {"h", 3'600'000}};
    const Units sizes{{"bytes", 1},     {"k", 1 << 10}, {"kb", 1 << 10}, {"m", 1 << 20},  {"mb", 1 << 20},
                      {"mib", 1 << 20}, {"g", 1 << 30}, {"gb", 1 << 30}, {"gib", 1 << 30}};
    const auto digits = value.substr(0, value.find_first_not_of("0123456789"));
    const auto count = parse_number<std::int32_t>(digits);
    const auto written = lowered(trimmed(value.substr(digits.size())));
    const auto wanted = lowered(unit);
    for (const auto& units : {times, sizes})
        if (count && units.contains(written) && units.contains(wanted))
            return fmt::format(". Write it without a unit: {}", *count * units.at(written) / units.at(wanted));
    return value.empty() ? ". Write one, or remove the line" : "";
}

}  // namespace

KeyValue as_number(const NumberField& field, const Range& range) {
    const std::int64_t scale = range.unit == "MiB" ? 1 << 20 : range.unit == "KB" ? 1 << 10 : 1;
    const auto parse = [field, range, scale](KeyInput input) {
        if (input.value.empty() && range.property) return warning("is empty, so the default applies");
        const auto number = config_number(input.value, range.property ? Octal::kAfterZero : Octal::kNever);
        if (!number)
            return error(fmt::format("is not a number{}{}", range.unit.empty() ? "" : " of ", range.unit) +
                         unit_advice(input.value, range.unit));
        const bool in_range = (*number >= range.min && *number <= range.max) || (range.or_zero && input.value == "0");
        if (!in_range) return error(fmt::format("is out of range ({} to {})", range.min, range.max));
        field.set(std::clamp(*number, range.raised_to, range.lowered_to) * scale);
        if (*number > 0 && *number < range.usual_min)
            return warning(range.unit == "ms" ? fmt::format("counts in ms. For seconds, write {}", *number * 1000)
                                              : fmt::format("counts in {}, and is too small to work", range.unit));
        return accepted();
    };
    return {parse, [field, scale] { return field.get() ? std::to_string(*field.get() / scale) : ""; }};
}

KeyValue as_millis(std::chrono::milliseconds& field, Range range) {
    range.unit = "ms";
    return as_number(field, range);
}

KeyValue as_port(const NumberField& field) { return as_number(field, {.max = 65535}); }

// --- booleans --------------------------------------------------------------------------------------------------------

KeyValue as_bool(bool& field) {
    const auto parse = [&field](KeyInput input) {
        const auto yes = boolean(input.value);
        if (!yes) return error("is neither true nor false");
        field = *yes;
        return accepted();
    };
    return {parse, [&field] { return boolean_text(field); }};
}

KeyValue as_flag(bool& field) {
    const auto parse = [&field](KeyInput input) {
        const auto flag = flag_of(input.value);
        field = flag.on;
        return flag.outcome;
    };
    return {parse, as_bool(field).show};
}

std::optional<bool> boolean(std::string_view value) {
    if (equal_but_for_case("true", value) || equal_but_for_case("yes", value)) return true;
    if (equal_but_for_case("false", value) || equal_but_for_case("no", value)) return false;
    return std::nullopt;
}

std::string boolean_text(bool value) { return value ? "true" : "false"; }

Flag flag_of(std::string_view value, std::string_view word) {
    // ZooKeeper ignores the case of "true" (Boolean.parseBoolean), but not that of "yes".
    if (word == "true" ? equal_but_for_case(word, value) : value == word) return {.on = true, .outcome = accepted()};
    if (boolean(value) == false) return {.on = false, .outcome = accepted()};
    return {.on = false,
            .outcome = warning(fmt::format("turns this option off, as in ZooKeeper: only '{}' turns it on", word))};
}

// --- texts, paths and lists ------------------------------------------------------------------------------------------

KeyValue as_text(std::string& field) {
    const auto parse = [&field](KeyInput input) {
        field = input.value;
        return accepted();
    };
    return {parse, [&field] { return field; }};
}

KeyValue as_path(std::filesystem::path& field, const char* remedy) {
    const auto parse = [&field, remedy](KeyInput input) {
        field = input.value;
        return field.empty() ? error(fmt::format("is empty. {}", remedy)) : accepted();
    };
    return {parse, [&field] { return field.string(); }};
}

KeyValue as_data_directory(std::filesystem::path& field, const char* remedy) {
    return as_path(field, remedy).checked_by([](std::string_view value) {
        const std::filesystem::path directory = value;
        const FileCall call(directory);
        if (const auto meant = data_directory_meant(value))
            return error(fmt::format("does not exist, but {} has data", printable(meant->string())));
        std::error_code ignored;
        const auto whole = std::filesystem::absolute(value, ignored);
        const bool mistaken = value.contains(" #") || !likely_mistake(value, false).empty();
        if (mistaken && exists(storage::Layout(whole).home(), ignored))
            return warning("has put the data into " + printable(shell_word(whole.string())) +
                           ". Stop the server and move that directory before you correct the line");
        if (value.starts_with('/') || value.starts_with('.')) return accepted();
        return warning("is a relative path, which now means " + printable(whole.string()));
    });
}

KeyValue as_list(std::vector<std::string>& field, KeyValue::Check check) {
    const auto parse = [&field, check](KeyInput input) {
        field = comma_list(input.value);
        for (const auto& item : field)
            if (auto outcome = check ? check(item) : accepted(); outcome.kind != KeyOutcome::Kind::kAccepted)
                return outcome;
        if (std::ranges::any_of(field,
                                [](const std::string& item) { return item.contains(' ') && !item.contains('#'); }))
            return warning("has an item with a blank. Separate the items with commas");
        return accepted();
    };
    return {parse, [&field] { return fmt::format("{}", fmt::join(field, ",")); }};
}

KeyValue as_item_of(std::vector<std::string>& field) {
    const auto parse = [&field](KeyInput input) {
        field.emplace_back(input.value);
        return accepted();
    };
    return {parse};
}

std::vector<std::string> comma_list(std::string_view value) {
    std::vector<std::string> items;
    while (!value.empty())
        if (const auto item = trimmed(take_until(",", value)); !item.empty()) items.emplace_back(item);
    return items;
}

// --- addresses -------------------------------------------------------------------------------------------------------

KeyValue as_host(std::string& field, const char* port_key) {
    const auto parse = [&field, port_key](KeyInput input) {
        auto host = parse_host(input.value);
        if (!host) return error(fmt::format("is not a host name or IP address. Set the port in {}", port_key));
        field = std::move(*host);
        return accepted();
    };
    return {parse, as_text(field).show};
}

KeyValue as_listening_address(std::string& field, const char* port_key) {
    const auto parse = [&field, port_key](KeyInput input) {
        auto outcome = as_host(field, port_key).parse(input);
        field = listening_address(field);
        return outcome;
    };
    return {parse, as_text(field).show};
}

std::string listening_address(std::string host) {
    return host == "0.0.0.0" || host == "::" ? std::string() : std::move(host);
}

// --- credentials -----------------------------------------------------------------------------------------------------

namespace {

constexpr std::size_t kTokenBytesMin = 16;   // shorter tokens can be guessed
constexpr std::size_t kTokenBytesMax = 512;  // the token must fit into a request's header
constexpr std::size_t kSha1Base64Bytes = 28;

/// Characters that the header "Authorization: Bearer TOKEN" allows.
bool is_token_byte(char c) { return c > ' ' && c < 0x7f; }

KeyOutcome set_token(std::string& token, std::string_view value) {
    if (!token.empty()) return error("sets the token a second time. Set either the token or its file, not both");
    if (has_placeholder(value, true)) return error(kPlaceholderAdvice);
    if (value.size() < kTokenBytesMin || value.size() > kTokenBytesMax) {
        return error(fmt::format("is not a token of {} to {} characters", kTokenBytesMin, kTokenBytesMax));
    }
    if (!std::ranges::all_of(value, is_token_byte)) {
        return error("is not a valid token: it contains spaces or characters other than printable ASCII");
    }
    token = value;
    return accepted();
}

bool readable_by_others(const std::filesystem::path& file) {
    std::error_code ignored;
    const auto mode = std::filesystem::status(file, ignored).permissions();
    return (mode & (std::filesystem::perms::group_read | std::filesystem::perms::others_read)) !=
           std::filesystem::perms::none;
}

/// Messages never contain a token.
KeyOutcome set_token_file(Tokens& tokens, std::string_view value) {
    const std::filesystem::path file{value};
    const auto text = read_text(file);
    if (!text) return error(text.error().where);
    constexpr std::string_view kBlanks = " \t\r\n";
    const auto lines = trimmed(*text, kBlanks);
    const auto first = lines.substr(0, lines.find('\n'));
    const auto second = trimmed(lines.substr(first.size()), kBlanks);
    if (second.contains('\n')) return error("has more than two tokens");
    auto outcome = set_token(tokens[0], trimmed(first, kBlanks));
    if (outcome.kind == KeyOutcome::Kind::kAccepted && !second.empty()) outcome = set_token(tokens[1], second);
    if (outcome.kind == KeyOutcome::Kind::kAccepted && readable_by_others(file)) {
        return warning("can be read by other users. Restrict it with chmod 600");
    }
    return outcome;
}

KeyOutcome check_digest(std::string_view value) {
    constexpr std::size_t kHashBytesMin = 16;  // of any digestAlg
    if (!value.contains(':')) return error("is not of the form user:base64(SHA-1(user:password))");
    const auto hash = from_base64(value.substr(value.find(':') + 1)).value_or("");
    if (hash.size() >= kHashBytesMin && hash.size() % 4 == 0) return accepted();
    return warning(
        "matches nobody, because it has no hash. In place of the password, write the output of: printf %s "
        "USER:PASSWORD | openssl sha1 -binary | base64");
}

KeyOutcome check_listed_digest(std::string_view item) {
    const auto colon = item.rfind(':');
    const auto hash = colon == std::string_view::npos ? std::string_view() : item.substr(colon + 1);
    if (colon != 0 && hash.size() == kSha1Base64Bytes && from_base64(hash)) return accepted();
    return error("is not a comma-separated list of user:base64(SHA-1(user:password))");
}

}  // namespace

KeyValue as_digest(std::string& field) { return as_text(field).checked_by(check_digest).secret(); }

KeyValue as_digests(std::vector<std::string>& field) { return as_list(field, check_listed_digest).secret(); }

KeyValue as_token(std::string& field) {
    return KeyValue{[&field](KeyInput input) { return set_token(field, input.value); }, as_text(field).show}.secret();
}

KeyValue as_token_file(Tokens& tokens, std::filesystem::path& file) {
    return {[&tokens, &file](KeyInput input) {
        file = input.value;
        return set_token_file(tokens, input.value);
    }};
}

Result<Tokens> read_token_file(const std::filesystem::path& file) {
    Tokens tokens;
    const auto outcome = set_token_file(tokens, file.string());
    if (outcome.kind == KeyOutcome::Kind::kError)
        return failure(ErrorKind::kBadConfig, file.string() + " " + outcome.text);
    return tokens;
}

}  // namespace zabd::config
