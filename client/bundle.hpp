// An application's bundle: the directory that `zabd init` writes for it, with the servers, the CA and its certificate.
//
//     const auto [servers, options] = zabd::client::read_bundle("/etc/app");
//     auto client = co_await zabd::client::Client::connect(servers, options);
//
// Format    Its zabctl.conf is a Java properties file with the keys server and tls-ca, and tls-cert or token-file. It may
//           also have tls-key, tls-password and tls-server-name. Relative names of files begin at the bundle.
// Rules     The result always has TLS, and absolute names of files.
#pragma once

#include "client/options.hpp"

#include <string>

namespace zabd::client {

struct Bundle {
    std::string servers;  // the connection string, to which a chroot may be appended
    Options options;
};

/// Adds the bundle's settings to `options`. Throws Failure (kBadArguments), whose text names the file and the cause.
[[nodiscard]] Bundle read_bundle(const std::string& directory, Options options = {});

}  // namespace zabd::client
