// Any bytes as a client's SASL token, as a principal, as a login packet between servers, and as a JAAS file. Nobody logs
// in without the password.
#include "base/assert.hpp"
#include "net/sasl/exchange.hpp"
#include "net/sasl/jaas.hpp"
#include "net/sasl/principal.hpp"
#include "wire/quorum_auth.hpp"

#include <cstddef>
#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace zabd;
    const std::string bytes(reinterpret_cast<const char*>(data), size);
    const sasl::ServerOptions options{.passwords = {{"bob", "secret"}}};
    const auto server = sasl::server_exchange(options);
    const auto challenge = server->step({});
    ZABD_ASSERT(challenge && !challenge->done);
    // With the right nonce, so that the checks after it are reached.
    const auto nonce = challenge->token.substr(0, challenge->token.find(',') + 1);
    ZABD_ASSERT(!server->step(nonce + bytes));

    if (const auto read = wire::decode_quorum_auth(bytes); read.kind == wire::QuorumAuthOutcome::Kind::kWhole)
        ZABD_ASSERT(wire::encoded_auth(read.packet).size() == read.bytes);
    ZABD_ASSERT(sasl::id_of({.user = bytes, .server_principal = "zk/a@R"}, {}) == bytes);
    (void)sasl::parse_jaas(bytes, "jaas");
    return 0;
}
