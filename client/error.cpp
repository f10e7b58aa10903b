#include "client/error.hpp"

#include "client/process.hpp"
#include "wire/auth_refusals.hpp"

#include <boost/asio/error.hpp>

#include <algorithm>
#include <array>
#include <string>

namespace zabd::client {
namespace {

std::string_view text_of(Errc code) {
    switch (code) {
        case Errc::kSystemError: return "the server refused or failed; its log names the limit or the fault";
        case Errc::kRuntimeInconsistency: return "not tried: an earlier operation of the multi failed";
        case Errc::kConnectionLoss: return "connection lost before the reply; the operation may have been applied";
        case Errc::kMarshallingError: return "cannot decode the request or the reply";
        case Errc::kUnimplemented: return "the server does not support this operation";
        case Errc::kOperationTimeout: return "no reply before the deadline; the operation may have been applied";
        case Errc::kBadArguments: return "bad arguments";
        case Errc::kUnknownSession: return "unknown session";
        case Errc::kNewConfigNoQuorum: return "the new configuration has no quorum";
        case Errc::kReconfigInProgress: return "another reconfiguration is in progress";
        case Errc::kNoNode: return "no such node";
        case Errc::kNoAuth: return "no permission";
        case Errc::kBadVersion: return "the version does not match";
        case Errc::kNoChildrenForEphemerals: return "an ephemeral node cannot have children";
        case Errc::kNodeExists: return "the node exists";
        case Errc::kNotEmpty: return "the node has children";
        case Errc::kSessionExpired: return "the session has expired";
        case Errc::kInvalidAcl: return "invalid ACL";
        case Errc::kAuthFailed: return "the server refused the credentials";
        case Errc::kClosed: return "the client is closed";
        case Errc::kSessionMoved: return "the session has moved to another connection";
        case Errc::kNotReadOnly: return "the server is read-only";
        case Errc::kEphemeralOnLocalSession: return "a local session cannot create ephemeral nodes";
        case Errc::kNoWatcher: return "no such watch";
        case Errc::kReconfigDisabled: return "reconfiguration is not enabled";
        case Errc::kSessionClosedRequireAuth: return "the server closed the session: it requires authentication";
        case Errc::kQuotaExceeded: return "quota exceeded";
        case Errc::kThrottled: return "the server is overloaded";
        case Errc::kNotSent: return "the request was not sent; it had no effect";
        case Errc::kRequestTooLarge: return "the request is larger than request_bytes_max";
        case Errc::kTooManyRequests: return "too many unanswered requests (requests_max, queued_bytes_max)";
        case Errc::kWatchClosed: return "the watch was closed";
        case Errc::kPositionTooOld: return "the position is older than the server's log; read the subtree again";
        case Errc::kOtherHistory:
            return "the position is from before a restore, or of another ensemble; read the subtree again";
        case Errc::kSnapshotLost: return "the read was interrupted, and the subtree has changed meanwhile; begin again";
        case Errc::kTokenUnknown: return wire::kTokenUnknown;
        case Errc::kTokenExpired: return wire::kTokenExpired;
        case Errc::kTokenRevoked: return wire::kTokenRevoked;
        case Errc::kCertificateRevoked: return wire::kCertificateRevoked;
    }
    return {};
}

bool is_invalid_credential(const std::error_code& error) {
    return error == Errc::kTokenUnknown || error == Errc::kTokenExpired || error == Errc::kTokenRevoked ||
           error == Errc::kCertificateRevoked;
}

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"  // of Boost's base class
/// A category of Boost, because its error_code mixes the address of any other category into value().
class Category final : public boost::system::error_category {
public:
    [[nodiscard]] const char* name() const noexcept override { return "zookeeper"; }
    [[nodiscard]] std::string message(int code) const override {
        const auto text = text_of(static_cast<Errc>(code));
        return text.empty() ? "ZooKeeper error " + std::to_string(code) : std::string(text);
    }
};
#pragma GCC diagnostic pop

}  // namespace

const std::error_category& category() noexcept {
    static const std::error_category& kCategory = immortal<Category>();
    return kCategory;
}

bool may_have_been_applied(const std::error_code& error) noexcept {
    static const std::error_code kCancelled = boost::system::error_code(boost::asio::error::operation_aborted);
    return error == Errc::kConnectionLoss || error == Errc::kOperationTimeout || error == Errc::kSessionExpired ||
           error == Errc::kClosed || error == Errc::kMarshallingError || error == kCancelled ||
           is_invalid_credential(error);
}

bool is_auth_failure(const std::error_code& error) noexcept {
    return error == Errc::kAuthFailed || is_invalid_credential(error);
}

bool is_retryable(const std::error_code& error) noexcept {
    constexpr std::array kRetryable{Errc::kConnectionLoss, Errc::kOperationTimeout, Errc::kSessionExpired,
                                    Errc::kNotSent,        Errc::kSessionMoved,     Errc::kNotReadOnly,
                                    Errc::kThrottled,      Errc::kTooManyRequests,  Errc::kSystemError,
                                    Errc::kSnapshotLost};
    return error == std::errc::resource_unavailable_try_again ||  // how the recipes mark their retryable errors
           std::ranges::any_of(kRetryable, [&](Errc code) { return error == code; });
}

}  // namespace zabd::client
