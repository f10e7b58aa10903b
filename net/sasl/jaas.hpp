// Parses a JAAS configuration file, in which ZooKeeper deployments keep passwords and keytabs:
//
//   Server {
//       org.apache.zookeeper.server.auth.DigestLoginModule required
//       user_bob="secret";
//   };
//
// Errors    ErrorKind::kBadConfig names file and line, and quotes no value: any may be a password.
#pragma once

#include "base/result.hpp"
#include "net/sasl/options.hpp"

#include <map>
#include <string>
#include <string_view>

namespace zabd::sasl {

/// Java's system properties, as flags -Dname=value set them.
using JavaProperties = std::map<std::string, std::string>;

/// The options of all login modules of a section.
struct JaasSection {
    bool kerberos = false;  // one of them is Krb5LoginModule
    std::map<std::string, std::string> options{};
    std::map<std::string, std::string> places{};  // of the options: "jaas.conf:3"

    /// Returns a copy with each ${name} expanded as in Java. Fails if a property is not set, or a value becomes empty.
    [[nodiscard]] Result<JaasSection> expanded(const JavaProperties& properties) const;
    [[nodiscard]] ServerOptions for_server() const;
    [[nodiscard]] ClientOptions for_client() const;
};
using Jaas = std::map<std::string, JaasSection>;

/// `name` is the file name for error messages.
[[nodiscard]] Result<Jaas> parse_jaas(std::string_view text, const std::string& name);
[[nodiscard]] Result<Jaas> read_jaas(std::string file);

/// Extracts the path from the value of a java.security.* flag, which may begin with a second = or with "file:".
[[nodiscard]] std::string file_named_by(std::string flag_value);

}  // namespace zabd::sasl
