// The table of all keys of zoo.cfg: the function that applies a value, or the reason why the key has no effect.
#pragma once

#include "server/config/config.hpp"
#include "server/config/effective_keys.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace zabd::server {

/// A configuration while it is parsed, with the values that can only be checked after the last line.
struct ConfigDraft {
    Config config;
    bool has_data_dir = false;
    bool has_log_dir = false;
    bool has_address = false;
    std::optional<std::uint16_t> port;
    std::optional<milliseconds> session_timeout_min;
    std::optional<milliseconds> session_timeout_max;
    std::optional<std::size_t> txn_bytes_extra;
    bool enforce_auth = false;
    std::string_view suffix;  // of the current key: the part that matches the * of its name
    EnsembleLines ensemble;
    int init_limit = 0;
    int sync_limit = 0;
    bool listen_on_all_ips = false;
    std::filesystem::path dynamic_file;
    std::optional<bool> peer_type_observer;
    std::optional<milliseconds> hold_max;
    bool admin_tls_wanted = false;
    std::map<std::string, std::string> sasl_passwords;  // by user, apart from the JAAS file's
    std::string sasl_super_password;
    std::map<std::string, std::string> java_properties;  // as ZooKeeper's JVM would have them; secret
    GivenValues given;                                   // keys with an effect that the file or a flag sets
    /// Keys that are read as they were meant (intended_restriction() in config.cpp). ZooKeeper and earlier releases
    /// start with such a line. So if the restriction cannot be enforced, zabd also starts, but denies the access that
    /// the line was meant to protect.
    std::set<std::string> reinterpreted;

    /// Says that the port of this key stays closed. `name` is the file's.
    void note_closed(const std::string& key, const std::string& name, const std::string& why) {
        config.closed_ports.push_back({key, place(key, name) + ": " + key + " stays closed: " + why});
    }
    /// For messages: the place of a key, such as "zoo.cfg:12", or `otherwise` if the key is not set.
    [[nodiscard]] std::string place(std::string_view key, const std::string& otherwise) const {
        const auto line = given.find(key);
        return line == given.end() ? otherwise : line->second.place;
    }
    /// The text of a key that is not secret.
    [[nodiscard]] std::string value(std::string_view key, const std::string& otherwise = {}) const {
        const auto line = given.find(key);
        return line == given.end() ? otherwise : line->second.value;
    }
};

/// The result of applying a value.
struct KeyOutcome {
    enum class Kind { kAccepted, kWarning, kError } kind = Kind::kAccepted;
    std::string text;     // follows "zoo.cfg:12: key=value " in the message
    bool secret = false;  // messages show *** instead of the value
};

struct ConfigKey {
    std::string_view name;  // a * at the end matches one or more characters
    KeyOutcome (*apply)(ConfigDraft& draft, std::string_view value) = nullptr;  // nullptr: the key has no effect
    const char* reason = nullptr;                                               // why the key has no effect
};

[[nodiscard]] std::span<const ConfigKey> config_keys();
/// nullptr: the key is unknown.
[[nodiscard]] const ConfigKey* find_config_key(std::string_view name);
/// A known key with a similar spelling; empty: there is none.
[[nodiscard]] std::string_view similar_config_key(std::string_view name);
/// Whether -Dzookeeper.KEY has no effect, because ZooKeeper reads the key only from zoo.cfg or from -DKEY.
[[nodiscard]] bool is_ignored_as_flag(std::string_view name);
/// Whether the key controls authentication or ACLs.
[[nodiscard]] bool controls_access(std::string_view name);

}  // namespace zabd::server
