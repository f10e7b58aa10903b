#include "client/sasl_login.hpp"

#include "base/assert.hpp"
#include "client/request_maker.hpp"
#include "net/sasl/exchange.hpp"
#include "wire/jute.hpp"
#include "wire/requests.hpp"

#include <utility>

namespace zabd::client {
namespace {

std::string frame_of_token(std::string_view token) { return frame_of(0, wire::OpCode::kSasl, wire::SaslToken{token}); }

}  // namespace

SaslLogin::SaslLogin(Login login) : login_(std::move(login)) { ZABD_ASSERT(login_.exchange); }

std::string SaslLogin::first_frame() const { return frame_of_token(login_.first_token); }

Result<std::optional<std::string>> SaslLogin::handle_reply(std::string_view frame) {
    wire::Decoder in(frame);
    wire::ReplyHeader header;
    wire::SaslToken reply;
    wire::decode(in, header);
    wire::decode(in, reply);
    if (in.failed() || header.error != wire::ErrorCode::kOk)
        return failure(ErrorKind::kBadConfig, "SASL: the server refused the login: its log says why");
    if (done_) return std::nullopt;
    if (!reply.token)
        return failure(ErrorKind::kUnsupported, "SASL: the server has no SASL, or did not accept the login");
    const auto step = login_.exchange->step(*reply.token);
    if (!step) return failure(step.error().code, "SASL: " + step.error().where);
    done_ = step->done;
    if (done_ && step->token.empty()) return std::nullopt;
    return frame_of_token(step->token);
}

}  // namespace zabd::client
