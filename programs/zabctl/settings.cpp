#include "programs/zabctl/settings.hpp"

#include "base/config_number.hpp"
#include "base/properties.hpp"
#include "base/suggestions.hpp"
#include "base/system/text_file.hpp"
#include "base/text.hpp"
#include "base/token_text.hpp"
#include "client/bundle.hpp"
#include "client/token_source.hpp"
#include "net/sasl/jaas.hpp"
#include "programs/zabctl/command_failure.hpp"
#include "programs/zabctl/output.hpp"
#include "znode/credential.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <sstream>

namespace zabd::zabctl {
namespace {

const std::vector<std::string> kOwnKeys{
    "server",    "auth",          "tls-ca",   "tls-cert", "tls-key",          "tls-password", "tls-server-name",
    "sasl-user", "sasl-password", "kerberos", "keytab",   "server-principal", "token-file"};

std::string variable(const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
}

std::string default_config_file() {
    const auto directory = variable("XDG_CONFIG_HOME");
    return (directory.empty() ? variable("HOME") + "/.config" : directory) + "/zabctl.conf";
}

/// A relative path that the working directory lacks is looked up beside the file that names it.
std::string found_from(const std::filesystem::path& file, const std::string& path) {
    const auto beside = file.parent_path() / path;
    const bool is_beside = !path.empty() && ::access(path.c_str(), F_OK) != 0 && ::access(beside.c_str(), F_OK) == 0;
    return is_beside ? beside.string() : path;
}

/// Every digest password is accepted, so one that has lost a backslash would silently be another identity.
void warn_of_escapes(const std::string& text, const std::string& file) {
    std::istringstream lines(text);
    std::size_t number = 1;
    for (std::string line; std::getline(lines, line); ++number) {
        const auto content = trimmed(line);
        const auto key = std::string(content.substr(0, content.find_first_of("=: \t")));
        if (key == "server" || std::ranges::count(kOwnKeys, key) == 0) continue;
        auto at = content.find('\\');
        while (at != content.npos && content.substr(at + 1).starts_with('\\')) at = content.find('\\', at + 2);
        if (at == content.npos) continue;
        Output(false).warning(
            fmt::format("{}:{}: a backslash in {} is read as an escape. If it belongs to the value, write it twice",
                        file, number, key));
    }
}

/// Our keys, and those of ZooKeeper's Java client.
class StoredKeys {
public:
    void add(const std::string& key, const std::string& value) { values_[key] = value; }

    void add_flags(const std::string& flags) {
        std::istringstream words(flags);
        for (std::string word; words >> word;)
            if (const auto equals = word.find('='); word.starts_with("-D") && equals != std::string::npos)
                values_[word.substr(2, equals - 2)] = word.substr(equals + 1);
    }

    void add_file(const std::string& file) {
        const auto text = read_text(file, LoneCr::kKept);
        if (!text) throw Failure(kUsage, file + ": " + text.error().where);
        const auto properties = parse_properties(*text, file);
        if (!properties) throw Failure(kUsage, properties.error().where);
        for (const auto& [key, value, line] : *properties) {
            const bool for_java = key.contains('.');
            if (!for_java && std::ranges::count(kOwnKeys, key) == 0) {  // not shown: it may be a stray password
                const auto meant = closest_name(key, kOwnKeys);
                throw Failure(kUsage,
                              fmt::format("{}:{}: unknown key; {}", file, line,
                                          meant.empty() ? fmt::format("the keys are {}", fmt::join(kOwnKeys, ", "))
                                                        : "did you mean " + meant + "?"));
            }
            const bool may_be_empty =
                for_java || key.ends_with("-password") || (key.starts_with("tls-") && key != "tls-ca");
            if (value.empty() && !may_be_empty)
                throw Failure(kUsage,
                              fmt::format("{}:{}: {} is empty; give it a value, or remove the line", file, line, key));
            const bool is_path =
                key == "tls-ca" || key == "tls-cert" || key == "tls-key" || key == "keytab" || key == "token-file";
            values_[key] = is_path ? found_from(file, value) : value;
        }
        warn_of_escapes(*text, file);
    }

    void add_bundle(const std::string& directory) {
        try {
            const auto [servers, options] = client::read_bundle(directory);
            const auto& tls = options.tls.value();
            values_.insert({{"server", servers},
                            {"tls-ca", tls.ca},
                            {"tls-cert", tls.certificate},
                            {"tls-key", tls.key},
                            {"tls-password", tls.password},
                            {"tls-server-name", tls.server_name},
                            {"token-file", options.token_file.value_or("")}});
        } catch (const client::Failure& failure) {
            throw Failure(kUsage, failure.what());
        }
    }

    [[nodiscard]] std::string get(const std::string& key, const std::string& otherwise = {}) const {
        const auto found = values_.find(key);
        return found == values_.end() ? otherwise : found->second;
    }
    [[nodiscard]] const std::map<std::string, std::string>& all() const { return values_; }
    [[nodiscard]] bool is(const std::string& key, std::string_view value) const {
        return equal_but_for_case(get(key), value);
    }
    /// For keys that turn a protection on: a comment after the value must not leave it off.
    [[nodiscard]] bool is_on(const std::string& key) const {
        const auto text = get(key, "false");
        const auto value = without_trailing_comment(text);
        if (!key.contains('.') && !equal_but_for_case(value, "true") && !equal_but_for_case(value, "false"))
            throw Failure(kUsage, fmt::format("{}={} is neither true nor false", key, printable(text)));
        return equal_but_for_case(value, "true");
    }

private:
    std::map<std::string, std::string> values_;
};

std::string password_of(const StoredKeys& keys, const std::string& store) {
    const auto file = keys.get(store + ".passwordPath");
    if (file.empty()) return keys.get(store + ".password");
    const auto line = read_first_line(file);
    if (!line) throw Failure(kUsage, file + ": " + line.error().where);
    return *line;
}

std::optional<client::Tls> tls_of(const StoredKeys& keys) {
    if (!keys.get("tls-key").empty() && keys.get("tls-cert", keys.get("zookeeper.ssl.keyStore.location")).empty())
        throw Failure(kUsage, "tls-key needs tls-cert, the certificate of that key");
    const bool own =
        !keys.get("tls-ca").empty() || !keys.get("tls-cert").empty() || !keys.get("tls-server-name").empty();
    if (!own && !keys.is_on("zookeeper.client.secure")) {
        if (!keys.all().contains("tls-cert")) return std::nullopt;
        throw Failure(kUsage, "tls-cert is empty, which would turn TLS off; give it a value, or remove the line");
    }
    return client::Tls{.ca = keys.get("tls-ca", keys.get("zookeeper.ssl.trustStore.location")),
                       .certificate = keys.get("tls-cert", keys.get("zookeeper.ssl.keyStore.location")),
                       .key = keys.get("tls-key"),
                       .password = keys.get("tls-password", password_of(keys, "zookeeper.ssl.keyStore")),
                       .ca_password = password_of(keys, "zookeeper.ssl.trustStore"),
                       .server_name = keys.get("tls-server-name"),
                       .check_server_name = !keys.is("zookeeper.ssl.hostnameVerification", "false")};
}

client::Sasl login_in_jaas(const StoredKeys& keys) {
    const auto file = keys.get("java.security.auth.login.config");
    if (file.empty() || keys.is("zookeeper.sasl.client", "false")) return {};
    auto jaas = sasl::read_jaas(file);
    if (!jaas) throw Failure(kUsage, jaas.error().where);
    const auto section = (*jaas)[keys.get("zookeeper.sasl.clientconfig", "Client")].expanded(keys.all());
    if (!section) throw Failure(kUsage, section.error().where);
    const auto login = section->for_client();
    if (!login.kerberos) return {.user = login.user, .password = login.password};
    const auto& [principal, keytab, ticket_cache] = *login.kerberos;
    return {.kerberos = true, .user = principal, .keytab = keytab, .ticket_cache = ticket_cache};
}

std::optional<client::Sasl> sasl_of(const StoredKeys& keys) {
    client::Sasl login{.kerberos = keys.is_on("kerberos") || !keys.get("keytab").empty(),
                       .user = keys.get("sasl-user"),
                       .password = keys.get("sasl-password"),
                       .keytab = keys.get("keytab")};
    if (!login.kerberos && login.user.empty()) login = login_in_jaas(keys);
    if (!login.kerberos && login.user.empty()) {
        if (!keys.get("sasl-password").empty()) throw Failure(kUsage, "sasl-password needs sasl-user");
        return std::nullopt;
    }
    const auto realm = keys.get("zookeeper.server.realm");
    const auto usual =
        keys.get("zookeeper.sasl.client.username", "zookeeper") + "/_HOST" + (realm.empty() ? "" : '@' + realm);
    login.server_principal = keys.get("server-principal", keys.get("zookeeper.server.principal", usual));
    return login;
}

std::optional<Token> token_of(const StoredKeys& keys) {
    if (const auto file = keys.get("token-file"); !file.empty()) {
        const auto token = client::read_token(file);
        if (!token) throw Failure(kUsage, token.error().where);
        return Token{*token, file};
    }
    if (std::getenv(kTokenVariable) == nullptr) return std::nullopt;
    const auto text = variable(kTokenVariable);
    auto lines = without_byte_order_mark(text);
    const auto token = trimmed(take_until("\r\n", lines));
    if (token.contains(znode::kTokenPrefix) && has_token(token) && !znode::looks_issued(token))
        throw Failure(kUsage, "ZABD_TOKEN has a part of an issued token, or more than the token");
    return Token{std::string(token)};
}

/// 0 if it is not set.
std::size_t jute_maxbuffer_of(const StoredKeys& keys) {
    const auto text = keys.get("jute.maxbuffer", "0");
    const auto bytes = config_number(trimmed(text), Octal::kAfterZero);
    if (!bytes || *bytes < 0) throw Failure(kUsage, "jute.maxbuffer=" + printable(text) + " is not a number of bytes");
    return static_cast<std::size_t>(*bytes);
}

}  // namespace

bool Token::is_identity() const { return !file.empty() || znode::looks_issued(text); }

AuthArguments parse_identity(const std::string& word) {
    const auto colon = word.find(':');
    if (colon == std::string::npos || colon == 0)
        throw Failure(kUsage, "--auth: expected scheme:credentials, such as digest:bob:secret");
    return {word.substr(0, colon), word.substr(colon + 1)};
}

void require_complete(const AuthArguments& identity) {
    const auto& text = identity.credentials;
    if (identity.scheme != "digest") return;
    if (!text.contains(':') || text.find(':') == text.size() - 1)
        throw Failure(kUsage, "the password is empty; digest credentials are user:password");
    if (text.starts_with(':')) throw Failure(kUsage, "the user is empty; digest credentials are user:password");
}

void require_complete(const Settings& settings) {
    for (const auto& identity : settings.identities) require_complete(identity);
    if (settings.server.ends_with('/'))  // what is left of $SERVERS/$CHROOT
        throw Failure(kUsage, printable(settings.server) + ": the chroot is cut off; complete it, or remove the slash");
}

Settings stored_settings(const SettingsSource& source, const std::map<std::string, std::string>& given) {
    StoredKeys keys;
    keys.add_flags(variable("CLIENT_JVMFLAGS"));
    if (!source.bundle.empty()) {
        keys.add_bundle(source.bundle);
    } else if (!source.config_file.empty()) {
        keys.add_file(source.config_file);
    } else if (::access(default_config_file().c_str(), F_OK) == 0) {
        keys.add_file(default_config_file());
    }
    for (const auto& [key, value] : given)
        if (!value.empty()) keys.add(key, value);
    if (const auto kerberos = keys.get("java.security.krb5.conf"); !kerberos.empty())
        ::setenv("KRB5_CONFIG", kerberos.c_str(), 1);
    Settings settings;
    settings.server = keys.get("server", settings.server);
    if (const auto auth = keys.get("auth"); !auth.empty()) settings.identities.push_back(parse_identity(auth));
    settings.tls = tls_of(keys);
    settings.sasl = sasl_of(keys);
    settings.token = token_of(keys);
    settings.request_bytes_max = std::max(settings.request_bytes_max, jute_maxbuffer_of(keys));
    return settings;
}

}  // namespace zabd::zabctl
