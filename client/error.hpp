// The errors of operations: ZooKeeper's error codes and some of the client's own, as one std::error_code category.
//
// As with Asio, a completion handler gets a boost::system::error_code, and a thrown boost::system::system_error holds
// one. Its value() is the number below. It compares with Errc, and converts to std::error_code and back without loss:
//
//     if (error == client::Errc::kNoNode) ...
//
// Was it applied? kNotSent means that no server has taken up the request, so it had no effect. After kConnectionLoss,
// kOperationTimeout, kSessionExpired, kClosed, kMarshallingError and operation_aborted (cancelled) the request may have
// been applied: may_have_been_applied() is true for these, and for the errors of tokens and certificates, which may end a
// connection at any time. All other codes are the server's reply, or the client refused to send the request.
#pragma once

#include <boost/system/error_code.hpp>
#include <boost/system/system_error.hpp>

#include <stdexcept>
#include <string>
#include <system_error>

namespace zabd::client {

/// Numbers above -1000 are ZooKeeper's own.
enum class Errc {
    kSystemError = -1,
    kRuntimeInconsistency = -2,  // not tried, because an earlier operation of the same multi failed
    kConnectionLoss = -4,        // sent, but the connection broke before the reply
    kMarshallingError = -5,      // the server cannot decode the request, or the client cannot decode the reply
    kUnimplemented = -6,         // the server does not support the operation
    kOperationTimeout = -7,      // sent, but no reply before the deadline
    kBadArguments = -8,          // an invalid path or option; the client itself refuses most of them
    kUnknownSession = -12,
    kNewConfigNoQuorum = -13,
    kReconfigInProgress = -14,
    kNoNode = -101,
    kNoAuth = -102,
    kBadVersion = -103,
    kNoChildrenForEphemerals = -108,
    kNodeExists = -110,
    kNotEmpty = -111,
    kSessionExpired = -112,
    kInvalidAcl = -114,
    kAuthFailed = -115,
    kClosed = -116,  // the client was closed
    kSessionMoved = -118,
    kNotReadOnly = -119,  // a write, sent to a read-only server
    kEphemeralOnLocalSession = -120,
    kNoWatcher = -121,
    kReconfigDisabled = -123,
    kSessionClosedRequireAuth = -124,
    kQuotaExceeded = -125,
    kThrottled = -127,
    kNotSent = -1001,          // the deadline passed or the session expired before it was sent; it had no effect
    kRequestTooLarge = -1002,  // above Options::request_bytes_max; the server would close the connection
    kTooManyRequests = -1003,  // above Options::requests_max or queued_bytes_max
    kWatchClosed = -1004,      // the Watch is closed, or another call already waits for its next event
    kPositionTooOld = -1005,   // the member's log no longer has the changes after this position
    kOtherHistory = -1006,     // the position is from before a restore, or of another ensemble
    kSnapshotLost = -1007,     // the server has dropped the snapshot, and the nodes that were read have changed since
    kTokenUnknown = -1008,     // this and the next three are final, like kAuthFailed
    kTokenExpired = -1009,
    kTokenRevoked = -1010,
    kCertificateRevoked = -1011,
};

const std::error_category& category() noexcept;
inline std::error_code make_error_code(Errc code) noexcept { return {static_cast<int>(code), category()}; }

/// True if the client cannot know whether the request took effect. False for success, for requests that the server
/// refused, and for those that were never sent.
bool may_have_been_applied(const std::error_code& error) noexcept;

/// True if the same request may succeed later without a change: the cause was the connection, the session, a missing
/// quorum, the load, or a full disk or limit of the server. It knows the recipes' errors too.
bool is_retryable(const std::error_code& error) noexcept;

/// True if a server has refused the client's credentials, which ends the client (State::kAuthFailed). A denied permission
/// is kNoAuth instead.
bool is_auth_failure(const std::error_code& error) noexcept;

/// The exception of awaited and blocking operations: an error code, and a text that names operation, path and cause.
///
///     get /no/such: no such node
///     no session with db1:2181 in 30 s: Connection refused
class Failure : public boost::system::system_error {
public:
    Failure(const boost::system::error_code& error, const std::string& text)
        : boost::system::system_error(error), text_(text) {}

    [[nodiscard]] const char* what() const noexcept override { return text_.what(); }

private:
    std::runtime_error text_;  // holds the string because copying a runtime_error never throws
};

/// A Failure whose text is "<path>: <error>".
inline Failure failure_at(const std::string& path, const boost::system::error_code& error) {
    return {error, path + ": " + error.message()};
}

}  // namespace zabd::client

template <>
struct std::is_error_code_enum<zabd::client::Errc> : std::true_type {};
