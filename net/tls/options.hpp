// The TLS options of a server or client.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace zabd::tls {

/// A key store or trust store, which is a file or a directory: see stores.hpp.
struct Store {
    std::filesystem::path location{};       // empty: there is none
    std::string password{};                 // secret; of the file, and of the key in it
    std::filesystem::path key{};            // of a key store whose private key is in a file of its own
    std::filesystem::path password_file{};  // overrides `password`; reloaded with the store
    bool needs_no_trusted_entries = false;  // of a trust store: if it has none, all its certificates are trusted
};

/// Whether a server requests a client certificate. kNeed means mutual TLS (mTLS).
enum class ClientCertificate { kNone, kWant, kNeed };

struct Options {
    Store key_store;    // a client may have none
    Store trust_store;  // needed to verify the other side
    ClientCertificate client_certificate = ClientCertificate::kNeed;
    std::vector<std::string> protocols;      // "TLSv1.2", "TLSv1.3"; empty: both
    std::vector<std::string> cipher_suites;  // in Java's or OpenSSL's spelling; empty: those with forward secrecy
    bool trusts_system = false;              // also trust the system's CA certificates
    bool checks_server_host = true;          // a server's certificate must be for the host that was dialled
    bool checks_client_host = false;         // a client's certificate must be for a host that the server expects
    bool crl = false;                        // see revocation.hpp
    bool ocsp = false;
    bool reloads = true;  // new files are used without a restart
};

}  // namespace zabd::tls
