// A table of keys, and the search in it. keys.cpp has the rows.
//
// Rules     A * at the end of a name matches one or more characters. An exact name wins over such a pattern, and a
//           longer pattern over a shorter one. But a key has the traits of every row and mark that matches it.
#pragma once

#include "config/key_values.hpp"

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace zabd::config {

struct KeyTraits {
    // Flags of the JVM.
    bool no_prefixed_flag = false;  // -Dzookeeper.KEY has no effect, as in ZooKeeper
    bool bare_flag = false;         // -DKEY sets the key and wins over the file, where ZooKeeper does not read it

    // Mistakes that would leave something open (restrictions.hpp).
    bool controls_access = false;  // a similar name, a placeholder and an empty value are errors
    bool may_be_empty = false;     // but its empty value is a valid one, and opens nothing
    bool restricts = false;        // such a flag restricts when on: "yes" and "true # for all" count as true
    bool allow_list = false;       // a trailing comment such as "# never cons, dump" is dropped

    // Display. Only the key's own row counts.
    bool as_given = false;  // a setting only if it is set, with its text. Likewise if the value has no show()
    bool checked = false;   // zabd has one fixed behaviour, so the key is no setting
    bool derived = false;   // from other keys, unless it is set
    const char* default_text = nullptr;  // for the manual, where the field's initial value does not tell the default
};

struct ConfigKey {
    std::string_view name;
    KeyValue value;
    std::string_view section;  // of the manual's table
    std::string_view meaning;  // Markdown. Empty: the key shares the line of the previous one
    KeyTraits traits{};
    const char* reason = nullptr;  // why the key has no effect

    [[nodiscard]] bool has_effect() const { return value.parse != nullptr; }
    [[nodiscard]] bool is_always_shown() const { return value.show && !traits.as_given && !traits.checked; }
};

/// Except for those of mark(), the texts must outlive the table.
class KeyTable {
public:
    void begin_section(const char* title) { section_ = title; }
    void add(const char* name, KeyValue value, const char* meaning, const KeyTraits& traits = {});
    /// Adds keys without an effect. `names` are separated by blanks, and `reason` ends their warning.
    void ignore(const char* meaning, const char* reason, std::string_view names);
    /// Gives traits to all names that match, also to those without a row.
    void mark(std::string pattern, const KeyTraits& traits);

    [[nodiscard]] std::span<const ConfigKey> rows() const { return rows_; }
    /// Those of the rows, and those of the marks without a *.
    [[nodiscard]] std::vector<std::string_view> names() const;
    /// nullptr: the key is unknown.
    [[nodiscard]] const ConfigKey* find(std::string_view name) const;
    [[nodiscard]] bool has(std::string_view name, bool KeyTraits::* trait) const;
    /// Another row or mark with a similar spelling; empty: there is none.
    [[nodiscard]] std::string similar_to(std::string_view name) const;

private:
    std::string_view section_;
    std::vector<ConfigKey> rows_;
    std::vector<std::pair<std::string, KeyTraits>> marks_;
};

}  // namespace zabd::config
