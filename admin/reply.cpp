#include "admin/reply.hpp"

#include "admin/json_text.hpp"
#include "client/error.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace zabd::admin {
namespace {

using nlohmann::json;

struct Refusal {
    unsigned status = 500;
    std::string_view code;
    std::string_view message;
};

Refusal refusal_of(wire::ErrorCode error) {
    using enum wire::ErrorCode;
    switch (error) {
        case kNoNode: return {404, "NoNode", "the node does not exist"};
        case kNoAuth: return {403, "NoAuth", "the node's ACL or tenant does not allow this for the caller"};
        case kAuthFailed: return {403, "AuthFailed", "the server rejected the caller's credentials"};
        case kSessionClosedRequireAuth:
            return {403, "NoAuth", "the server requires an authentication scheme that the caller did not use"};
        case kBadVersion: return {409, "BadVersion", "the node's version has changed, or the node was replaced"};
        case kNodeExists: return {409, "NodeExists", "the node already exists"};
        case kNotEmpty: return {409, "NotEmpty", "the node has children"};
        case kNoChildrenForEphemerals:
            return {409, "NoChildrenForEphemerals", "an ephemeral node cannot have children"};
        case kEphemeralOnLocalSession:
            return {409, "EphemeralOnLocalSession", "ephemeral nodes need localSessionsUpgradingEnabled=true here"};
        case kQuotaExceeded:
            return {409, "QuotaExceeded", "this would exceed the quota of the node's tenant, or one of setquota"};
        case kBadArguments: return {400, "BadArguments", "invalid path or argument"};
        case kInvalidAcl:
            return {400, "InvalidACL", "the ACL is invalid. The scheme auth needs a password or a certificate"};
        case kMarshallingError: return {400, "Marshalling", "the request is too large or malformed"};
        case kUnimplemented:
            return {400, "Unimplemented",
                    "this server does not support the operation, or it is disabled in the configuration"};
        case kUnknownSession: return {404, "NotFound", "the session does not exist"};
        case kSystemError:
            return {503, "SystemError", "the server refused or failed: its disk may be full, or a limit is reached"};
        case kNotReadOnly: return {503, "NotServing", "the server has no quorum and is read-only"};
        case kSessionExpired:
        case kSessionMoved: return {503, "NotServing", "the session used for this request has expired: try again"};
        case kThrottledOp: return {503, "NotServing", "the server is overloaded: try again later"};
        case kRuntimeInconsistency:
            return {503, "NotServing", "this server cannot show that its data are current: see zabctl status"};
        default: return {500, "Internal", "the server answered with an error"};
    }
}

}  // namespace

http::Response json_reply(const json& body, unsigned status) { return json_text_reply(json_text(body), status); }

http::Response json_text_reply(std::string text, unsigned status) {
    http::Response response;
    response.status = status;
    response.body = std::move(text);
    response.body.push_back('\n');
    return response;
}

http::Response error_reply(unsigned status, std::string_view code, std::string_view message) {
    return json_reply({{"error", {{"code", code}, {"message", message}}}}, status);
}

http::Response error_reply(wire::ErrorCode error, std::string_view path) {
    const auto refusal = refusal_of(error);
    if (refusal.status == 500) {
        const auto message = fmt::format("{}: {} ({})", path, refusal.message, static_cast<std::int32_t>(error));
        return error_reply(refusal.status, refusal.code, message);
    }
    if (path.empty()) return error_reply(refusal.status, refusal.code, refusal.message);
    return error_reply(refusal.status, refusal.code, fmt::format("{}: {}", path, refusal.message));
}

http::Response no_memory_reply(const http::NoMemory& lack) {
    return error_reply(lack.transient ? 503 : 413, lack.transient ? "Busy" : "TooLarge", lack.what());
}

http::Response failure_reply(const std::error_code& error, std::string_view path) {
    using enum client::Errc;
    if (error == kNotSent || error == kTooManyRequests)
        return error_reply(503, "NotServing", "the server accepts no writes at the moment; nothing was changed");
    if (error == kRequestTooLarge)
        return error_reply(413, "TooLarge", "the request is larger than the server allows (jute.maxbuffer)");
    if (client::may_have_been_applied(error) || error.category() != client::category())
        return error_reply(504, "Timeout", "no answer in time; the change may have been made nevertheless");
    return error_reply(static_cast<wire::ErrorCode>(error.value()), path);
}

http::Response creation_failure_reply(const std::error_code& error, const std::string& path) {
    if (error != client::Errc::kNoNode) return failure_reply(error, path);
    return error_reply(404, "NoNode", path + ": the parent does not exist; the parameter parents=true creates it");
}

}  // namespace zabd::admin
