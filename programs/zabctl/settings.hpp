// The options that stand before the command: servers, timeouts, identities and output format.
#pragma once

#include "client/options.hpp"

#include <map>
#include <string>
#include <vector>

namespace zabd::zabctl {

inline constexpr const char* kDefaultServer = "127.0.0.1:2181";
inline constexpr const char* kServerVariable = "ZABD_SERVER";
inline constexpr const char* kTokenVariable = "ZABD_TOKEN";

/// The arguments of client::Client::add_auth().
struct AuthArguments {
    std::string scheme;
    std::string credentials;
};

/// Parses "scheme:credentials". Throws Failure (kUsage).
[[nodiscard]] AuthArguments parse_identity(const std::string& word);
/// Throws Failure (kUsage) if digest credentials are cut off. A server accepts them, as an identity that anybody can guess.
void require_complete(const AuthArguments& identity);

struct Token {
    std::string text;
    std::string file{};  // empty: it is from kTokenVariable

    /// Whether it stands for the caller on every port. Any other token in kTokenVariable may be that of one member, and
    /// is used for HTTP alone.
    [[nodiscard]] bool is_identity() const;
};

struct Settings {
    std::string server = kDefaultServer;  // connection string: servers and chroot
    client::Millis timeout{10'000};       // for connecting and for each operation
    client::Millis session_timeout{10'000};
    std::vector<AuthArguments> identities;
    bool read_only = false;  // also use a server without a quorum
    bool json = false;
    bool zkcli = false;                                                   // the program was called as zkCli.sh
    std::size_t request_bytes_max = client::Options{}.request_bytes_max;  // jute.maxbuffer raises it
    std::optional<client::Tls> tls;
    std::optional<client::Sasl> sasl;
    std::optional<Token> token;
};

/// At most one is set. If none is, ~/.config/zabctl.conf is read.
struct SettingsSource {
    std::string config_file{};
    std::string bundle{};
};
/// Merges, in ascending precedence: ZooKeeper's CLIENT_JVMFLAGS and kTokenVariable, the source, and the non-empty `given`
/// keys. Throws Failure (kUsage).
[[nodiscard]] Settings stored_settings(const SettingsSource& source, const std::map<std::string, std::string>& given);

/// Throws Failure (kUsage) if an identity or the chroot is cut off.
void require_complete(const Settings& settings);

}  // namespace zabd::zabctl
