// The token that a client presents on its connections: see Options::token.
//
// Effects   reads Options::token_file.
// Errors    ErrorKind::kBadConfig, with a text that never shows a token.
#pragma once

#include "base/result.hpp"
#include "client/options.hpp"

#include <set>
#include <string>

namespace zabd::client {

/// The first line that is not empty.
[[nodiscard]] Result<std::string> read_token(const std::string& file);

class TokenSource {
public:
    /// The options outlive this.
    explicit TokenSource(const Options& options) : options_(options) {}

    /// After an error the former token stays, because a file may be missing briefly while it is replaced.
    [[nodiscard]] Result<void> load();
    /// Loads the token. True: it differs from the last one.
    [[nodiscard]] bool renew();

    enum class Link : bool { kExposed, kPrivate };  // private: TLS, or within this machine
    /// Empty: none is presented.
    [[nodiscard]] std::string token_for(const std::string& server, Link link) const;
    /// The server is ZooKeeper or zabd 0.6.
    void note_unsupported(const std::string& server) { unsupported_.insert(server); }

private:
    const Options& options_;
    std::string token_;
    std::set<std::string> unsupported_;
};

}  // namespace zabd::client
