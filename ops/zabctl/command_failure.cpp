#include "ops/zabctl/command_failure.hpp"

#include "client/error.hpp"
#include "recipes/lock_queue.hpp"

#include <boost/asio/error.hpp>
#include <fmt/format.h>

#include <array>

namespace zabd::zabctl {
namespace {

using client::Errc;

struct Explanation {
    Errc error;
    ExitCode code;
    std::string_view text;  // {} stands for the path
};

constexpr std::array kExplanations{
    Explanation{Errc::kNoNode, kNoNode, "no such node: {}"},
    Explanation{Errc::kNodeExists, kNodeExists, "node already exists: {}"},
    Explanation{Errc::kBadVersion, kBadVersion, "{} does not have the given version; `stat` shows its current version"},
    Explanation{Errc::kNotEmpty, kNotEmpty, "{} has children; `deleteall` also deletes the children"},
    Explanation{
        Errc::kNoAuth, kNotAllowed,
        "the ACL of {} does not permit this; `getAcl` shows the ACL; --auth scheme:credentials or `addauth` adds an "
        "identity"},
    Explanation{Errc::kNoChildrenForEphemerals, kFailed,
                "cannot create {}: its parent is ephemeral, and ephemeral nodes cannot have children"},
    Explanation{Errc::kInvalidAcl, kFailed,
                "the server rejected the ACL for {}; the format is scheme:id:cdrwa, and the scheme auth needs --auth"},
    Explanation{Errc::kBadArguments, kFailed,
                "invalid path or arguments: '{}'; a path begins with / and has no part that is empty, . or ..; a "
                "sequential create also fails if its parent's sequence counter is exhausted, which `status` shows"},
    Explanation{Errc::kQuotaExceeded, kFailed,
                "the write would exceed the hard quota of {} or of a node above it; `listquota` shows a quota"},
    Explanation{Errc::kNoWatcher, kFailed, "this session has no such watch on {}"},
    Explanation{Errc::kUnimplemented, kFailed, "the server does not support this operation: {}"},
    Explanation{Errc::kNotReadOnly, kNotAllowed,
                "the server has no quorum and accepts only reads; it refused the write to {}"},
    Explanation{Errc::kReconfigDisabled, kNotAllowed,
                "reconfiguration is disabled on the server (reconfigEnabled=false)"},
    Explanation{Errc::kReconfigInProgress, kFailed, "another reconfiguration is in progress; try again later"},
    Explanation{
        Errc::kNewConfigNoQuorum, kFailed,
        "too few members of the new configuration are up to date to form a quorum; the leader's log names the others"},
    Explanation{Errc::kAuthFailed, kNotAllowed, "the server rejected the credentials of --auth or addauth"},
    Explanation{Errc::kRequestTooLarge, kFailed,
                "the request for {} exceeds zabctl's size limit; if the server allows more, set its jute.maxbuffer in "
                "zabctl.conf too"},
    Explanation{Errc::kConnectionLoss, kCannotConnect,
                "connection lost during the request for {}; a write may have been applied"},
    Explanation{Errc::kSessionExpired, kCannotConnect, "the session expired during the request for {}"},
    Explanation{Errc::kClosed, kCannotConnect, "connection closed during the request for {}"},
    Explanation{Errc::kOperationTimeout, kTimeout, "no reply for {} within --timeout; a write may have been applied"},
    Explanation{Errc::kNotSent, kTimeout, "no connection for the request for {} within --timeout; nothing was sent"},
};

}  // namespace

Failure failure_of(const boost::system::error_code& error, const std::string& where) {
    if (error == boost::asio::error::operation_aborted) return {kInterrupted, "interrupted"};
    const std::string place = where.empty() ? "the server" : where;
    if (error == recipes::LockErrc::kContenderGone)
        return {
            kCannotConnect,
            fmt::format("the session expired during the wait for {}, or somebody deleted its node; try again", place)};
    for (const auto& [errc, code, text] : kExplanations) {
        if (error == errc) return {code, fmt::format(fmt::runtime(text), place)};
    }
    return {kFailed, fmt::format("{}: {}", place, error.message())};
}

}  // namespace zabd::zabctl
