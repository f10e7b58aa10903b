// A configuration while it is parsed.
#pragma once

#include "config/config.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace zabd::config {

/// The value of a key in the file or in a JVM flag.
struct GivenValue {
    std::string value;
    std::string place;  // "zoo.cfg:12"
};
using GivenValues = std::map<std::string, GivenValue, std::less<>>;  // key to value

/// The keys from which complete_sasl() makes a SaslConfig.
struct SaslDraft {
    std::string jaas_file;
    std::string client_section = "Server";
    std::map<std::string, std::string> passwords;  // by user, apart from the JAAS file's
    std::string super_password;
    std::string name_rules = "DEFAULT";
    bool required = false;  // of clients
    bool between_members = false;
    bool logs_in = false;  // at other members
    std::string server_section = "QuorumServer";
    std::string learner_section = "QuorumLearner";
    std::string member_principal = "zkquorum/localhost";
};

/// The configuration, and the values that can only be checked after the last line.
struct ConfigDraft {
    Config config;
    std::optional<std::uint16_t> port;
    bool has_txn_bytes_extra = false;
    bool enforce_auth = false;
    std::string java_security_file;
    bool java_checks_revocation = false;
    SaslDraft sasl;
    EnsembleLines ensemble;
    int init_limit = 0;
    int sync_limit = 0;
    bool listen_on_all_ips = false;
    std::string dynamic_file;
    std::optional<bool> peer_type_observer;
    bool admin_tls_wanted = false;
    bool admin_port_unified = false;
    bool admin_needs_certificate = false;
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

}  // namespace zabd::config
