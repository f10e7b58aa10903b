// `zabd init`: keeps an ensemble's CA, secrets and settings in one directory, and derives the bundles from them.
//
//   DIR/ensemble.conf        the roster. It is written last, and from then on a missing key or secret is an error
//   DIR/ca.pem, ca.key, super-password, operator-token, archive-password, and any CRLs
//   DIR/zoo.cfg, store.env   for all members; people may edit them
//   DIR/HOST/, DIR/CLIENT/   the bundles. Each run rewrites them (derived_files.hpp), except for their private keys. That
//                            of a removed member gets only the roster, so that it joins no more
//
// Effects   only in that directory, and a test of a new bucket. A run may be killed and repeated.
#pragma once

#include "programs/setup/certificates.hpp"
#include "programs/setup/files.hpp"

#include <ostream>
#include <string>
#include <vector>

namespace zabd::setup {

/// Empty values change nothing.
struct InitOptions {
    Path directory = "zabd-ensemble";
    std::vector<std::string> hosts;
    std::string added;
    std::string replaced;  // by `added`
    std::string removed;
    std::string reinstated;
    std::vector<std::string> clients;
    std::string archive;                // a directory or a bucket
    bool rotate = false;                // the operator's token and the super user's password
    std::vector<std::string> new_keys;  // members and clients
    CertificateOptions certificates{.asks_dns = true};
};

Result<void> init(const InitOptions& options, std::ostream& out);

}  // namespace zabd::setup
