#include "client/known_session.hpp"

#include "base/assert.hpp"
#include "wire/jute.hpp"

#include <cstdint>
#include <string_view>

namespace zabd::client {

std::string KnownSession::connect_request(const Options& options) const {
    const auto session = session_.get();
    const bool resumes = global_ && session.id != SessionId::kNone;
    const auto password = resumes ? session.password : wire::Password();
    // We rely on the granted timeout until the reply, which may get lost. Asking for less would give it up at once.
    const auto timeout = std::max(options.session_timeout, resumes ? timeout_granted_ : Millis(0));
    const wire::ConnectRequest request{.last_zxid_seen = last_zxid_,
                                       .timeout_ms = static_cast<std::int32_t>(timeout.count()),
                                       .session = resumes ? session.id : SessionId::kNone,
                                       .password = std::string_view(password.data(), password.size()),
                                       .read_only = options.allow_read_only};
    std::string frame;
    wire::Encoder out(frame);
    wire::encode(out, request);
    return frame;
}

void KnownSession::granted(const wire::ConnectReply& reply, State state) {
    ZABD_ASSERT(reply.session != SessionId::kNone);
    set({.id = reply.session, .password = reply.password});
    timeout_granted_ = Millis(reply.timeout_ms);
    read_only_ = reply.read_only.value_or(false);
    if (!read_only_) {
        global_ = true;
    } else if (state == State::kConnecting || state == State::kLost) {
        global_ = false;
    }
}

}  // namespace zabd::client
