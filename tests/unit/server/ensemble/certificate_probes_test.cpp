#include "server/ensemble/certificate_probes.hpp"

#include "tests/catch.hpp"

namespace zabd::server {

TEST_CASE("a probe names the side that refuses, and ignores network errors", "[server][tls]") {
    using enum tls::RefusedCertificate;
    CHECK(certificate_probe_warning(ServerId{2}, kTheirs).starts_with("it refuses"));
    CHECK(certificate_probe_warning(ServerId{2}, kOurs).starts_with("server=2 refuses"));
    CHECK(certificate_probe_warning(ServerId{2}, kNone).empty());
}

}  // namespace zabd::server
