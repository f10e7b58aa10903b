#include "admin/session_secret.hpp"

#include "admin/node_values.hpp"
#include "wire/jute.hpp"

#include <algorithm>
#include <cstdint>

namespace zabd::admin {

std::optional<SessionSecret> SessionSecret::parse(std::string_view text) {
    const auto bytes = bytes_of(text, Format::kHex);
    if (!bytes) return std::nullopt;
    wire::Decoder in(*bytes);
    SessionSecret secret;
    secret.session.id = static_cast<SessionId>(in.get_long());
    secret.timeout = client::Millis(in.get_int());
    if (in.failed() || in.rest().size() != secret.session.password.size()) return std::nullopt;
    if (secret.session.id == SessionId::kNone || secret.timeout <= client::Millis(0)) return std::nullopt;
    std::ranges::copy(in.rest(), secret.session.password.begin());
    return secret;
}

std::string SessionSecret::text() const {
    std::string bytes;
    wire::Encoder out(bytes);
    out.put_long(static_cast<std::int64_t>(session.id));
    out.put_int(static_cast<std::int32_t>(timeout.count()));
    bytes.append(session.password.data(), session.password.size());
    return encode_value(bytes, Format::kHex, bytes.size()).value;
}

}  // namespace zabd::admin
