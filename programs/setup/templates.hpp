// The texts of the configuration files that `zabd init` and `zabd join` write.
#pragma once

#include "wire/server_lines.hpp"

#include <string>

namespace zabd::setup {

/// The files of deploy/debian: zabd.service, and the zoo.cfg of a standalone server.
[[nodiscard]] std::string packaged_unit();
[[nodiscard]] std::string packaged_settings();

[[nodiscard]] std::string super_digest(const std::string& password);
/// A member's zoo.cfg, with a local archive and without server lines.
[[nodiscard]] std::string production_settings(const std::string& super_password);
[[nodiscard]] std::string empty_store_environment();

/// The members' TLS ports, for a client.
[[nodiscard]] std::string connection_string(const wire::EnsembleLines& members);
/// With a member's certificate.
[[nodiscard]] std::string zabctl_for_login(const wire::EnsembleLines& members, const std::string& auth);
[[nodiscard]] std::string zabctl_for_member(const wire::EnsembleLines& members, const std::string& super_password);
[[nodiscard]] std::string zabctl_for_client(const wire::EnsembleLines& members, const std::string& name);

}  // namespace zabd::setup
