// The types of the values in zoo.cfg. Each as_TYPE() binds a field, and knows how to parse, validate and display it.
//
// Use       in the rows of keys.cpp. The field must outlive the KeyValue. After an error its content is unspecified.
// Format    Numbers are decimal, or hexadecimal after 0x or #, with an optional sign. If ZooKeeper reads the key as a
//           Java property, a leading 0 means octal, as in Long.decode, and an empty value means the default.
//           Booleans are true and yes, false and no, in any case. ZooKeeper's own keys keep their meaning: a value that
//           ZooKeeper reads as false is false here, with a warning unless it is a word for false.
#pragma once

#include "base/result.hpp"
#include "base/text.hpp"

#include <array>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace zabd::config {

/// The result of applying a value.
struct KeyOutcome {
    enum class Kind { kAccepted, kWarning, kError } kind = Kind::kAccepted;
    std::string text;          // follows "zoo.cfg:12: key=value " in the message
    bool secret = false;       // messages show *** instead of the value
    bool unknown_key = false;  // the row's * has matched a name that means nothing
};

inline KeyOutcome accepted() { return {}; }
inline KeyOutcome warning(std::string text) { return {.kind = KeyOutcome::Kind::kWarning, .text = std::move(text)}; }
inline KeyOutcome error(std::string text) { return {.kind = KeyOutcome::Kind::kError, .text = std::move(text)}; }
/// The same outcome, but messages hide the value.
inline KeyOutcome with_secret_value(KeyOutcome outcome) {
    outcome.secret = true;
    return outcome;
}

struct KeyInput {
    std::string_view value;
    std::string_view suffix{};  // the part of the key that matches the * of its name
};

struct KeyValue {
    using Show = std::function<std::string()>;
    using Check = KeyOutcome (*)(std::string_view value);

    std::function<KeyOutcome(KeyInput)> parse{};
    Show show{};  // empty: the key has no single value in force

    /// A value that the type accepts must also pass `check`.
    [[nodiscard]] KeyValue checked_by(Check check) const;
    /// An accepted value also sets `is_set`.
    [[nodiscard]] KeyValue noted_in(bool& is_set) const;
    /// For a key whose value in force is not that of its field.
    [[nodiscard]] KeyValue shown_by(Show other) const;
    /// Messages and settings show *** in place of the value.
    [[nodiscard]] KeyValue secret() const;
};

/// A value that is only checked, and not stored.
[[nodiscard]] KeyValue as_checked(KeyValue::Check check);

// --- numbers and durations -------------------------------------------------------------------------------------------

inline constexpr std::int64_t kIntMax = std::numeric_limits<std::int32_t>::max();
inline constexpr std::int64_t kIntMin = std::numeric_limits<std::int32_t>::min();

/// All numbers are in the unit of the key.
struct Range {
    std::int64_t min = 0;
    std::int64_t max = kIntMax;
    std::string_view unit{};              // for messages. With "KB" and "MiB", the field holds bytes
    bool or_zero = false;                 // "0" is allowed too, although it is below min
    std::int64_t raised_to = kIntMin;     // replaces a smaller number of the range
    std::int64_t lowered_to = INT64_MAX;  // replaces a greater one
    bool property = false;                // ZooKeeper reads the key with Integer.getInteger or Long.getLong
    std::int64_t usual_min = 0;           // a smaller number above 0 was probably meant in a larger unit
};

/// A reference to an integer, an optional integer or a duration, so that one function serves them all.
class NumberField {
public:
    template <class T>
        requires(!std::is_same_v<std::remove_const_t<T>, NumberField>)
    NumberField(T& field)
        : field_(&field),
          set_([](void* to, std::int64_t number) { *static_cast<T*>(to) = static_cast<T>(number); }),
          get_([](const void* from) { return count_of(*static_cast<const T*>(from)); }) {}

    void set(std::int64_t number) const { set_(field_, number); }
    [[nodiscard]] std::optional<std::int64_t> get() const { return get_(field_); }

private:
    template <class T>
    static std::optional<std::int64_t> count_of(const T& field) {
        if constexpr (requires { field.count(); }) {
            return field.count();
        } else {
            return field;
        }
    }

    void* field_;
    void (*set_)(void*, std::int64_t);
    std::optional<std::int64_t> (*get_)(const void*);
};

/// A duration counts in the unit of its field.
[[nodiscard]] KeyValue as_number(const NumberField& field, const Range& range = {});
[[nodiscard]] KeyValue as_millis(std::chrono::milliseconds& field, Range range = {});
[[nodiscard]] KeyValue as_port(const NumberField& field);

// --- booleans --------------------------------------------------------------------------------------------------------

/// For zabd's own keys and those that ZooKeeper's parser reads: a word that is no boolean is an error.
[[nodiscard]] KeyValue as_bool(bool& field);
/// For keys that ZooKeeper reads as Java properties: every value except true means false.
[[nodiscard]] KeyValue as_flag(bool& field);

/// nullopt: none of true, yes, false and no.
[[nodiscard]] std::optional<bool> boolean(std::string_view value);
[[nodiscard]] std::string boolean_text(bool value);

/// The value of a Java property that ZooKeeper reads as a boolean. Only `word` means true.
struct Flag {
    bool on = false;
    KeyOutcome outcome;
};
[[nodiscard]] Flag flag_of(std::string_view value, std::string_view word = "true");

// --- texts, paths and lists ------------------------------------------------------------------------------------------

[[nodiscard]] KeyValue as_text(std::string& field);
/// An empty value is an error, whose message ends with `remedy`.
[[nodiscard]] KeyValue as_path(std::filesystem::path& field,
                               const char* remedy = "Write a file name or remove the line");
/// The same for a directory with the server's data, where a wrong path would start an empty server.
[[nodiscard]] KeyValue as_data_directory(std::filesystem::path& field, const char* remedy);
/// Each item must pass `check`, if there is one.
[[nodiscard]] KeyValue as_list(std::vector<std::string>& field, KeyValue::Check check = nullptr);
/// For a key with a *: each value adds an item.
[[nodiscard]] KeyValue as_item_of(std::vector<std::string>& field);

/// Splits at commas, trims the items and drops empty ones.
[[nodiscard]] std::vector<std::string> comma_list(std::string_view value);

// --- addresses -------------------------------------------------------------------------------------------------------

/// A host name or IP address without a port. The port belongs in the key `port_key`.
[[nodiscard]] KeyValue as_host(std::string& field, const char* port_key);
/// The same, stored as its listening_address().
[[nodiscard]] KeyValue as_listening_address(std::string& field, const char* port_key);

/// The address to bind to for `host`. Returns an empty string, which means all addresses, for 0.0.0.0 and ::, because
/// Java accepts IPv4 and IPv6 with both.
[[nodiscard]] std::string listening_address(std::string host);

// --- credentials -----------------------------------------------------------------------------------------------------

/// user:hash. Secret.
[[nodiscard]] KeyValue as_digest(std::string& field);
/// A list of user:base64(SHA-1(user:password)). Secret.
[[nodiscard]] KeyValue as_digests(std::vector<std::string>& field);
/// A bearer token for HTTP. Secret.
[[nodiscard]] KeyValue as_token(std::string& field);
using Tokens = std::array<std::string, 2>;
/// The name of a file with one such token, or with two on separate lines.
[[nodiscard]] KeyValue as_token_file(Tokens& tokens, std::filesystem::path& file);
/// Reads such a file again.
[[nodiscard]] Result<Tokens> read_token_file(const std::filesystem::path& file);

}  // namespace zabd::config
