// Formats a certificate's subject (distinguished name) as in ZooKeeper's x509 ACLs.
#pragma once

#include <string>
#include <vector>

struct x509_st;

namespace zabd::tls {

/// The subject in the form of RFC 2253: "CN=app,OU=Pay\, and more,O=Example,C=DE". Users have copied it into ACLs, so
/// these are all its spellings, each once. Most subjects have only one.
///
/// The first is that of X500Principal.getName() in Java 17. Then come those of Java 25, which decodes the old string
/// types T61 and BMP, and of zabd 0.2.0. Where Java 17 loses letters, so that two subjects look alike, it comes second.
[[nodiscard]] std::vector<std::string> spellings_of_subject(const x509_st* certificate);

/// The first of spellings_of_subject().
[[nodiscard]] std::string subject_of(const x509_st* certificate);

}  // namespace zabd::tls
