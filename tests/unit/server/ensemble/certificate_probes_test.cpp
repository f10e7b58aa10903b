#include "server/ensemble/certificate_probes.hpp"

#include "tests/catch.hpp"

namespace zabd::server {

TEST_CASE("a probe names the side that refuses, and ignores network errors", "[server][tls]") {
    const auto warning = [](const char* error) { return certificate_probe_warning(ServerId{2}, error); };
    CHECK(warning("b:1: TLS: the certificate CN=b is refused: expired").starts_with("it refuses"));
    CHECK(warning("the other side refuses our certificate: unknown CA").starts_with("server=2 refuses"));
    for (const auto* error : {"", "b:1: Connection refused", "b:1: TLS: the TLS handshake timed out"})
        CHECK(warning(error).empty());
}

}  // namespace zabd::server
