#include "programs/zabctl/command_failure.hpp"

#include "base/suggestions.hpp"
#include "base/utf8.hpp"
#include "client/error.hpp"
#include "recipes/lock_queue.hpp"
#include "znode/path.hpp"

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
    std::string_view zkcli{};
};

constexpr std::array kExplanations{
    Explanation{Errc::kNoNode, kNoNode, "no such node: {}", "Node does not exist: {}"},
    Explanation{Errc::kNodeExists, kNodeExists, "node already exists: {}", "Node already exists: {}"},
    Explanation{Errc::kBadVersion, kBadVersion, "{} does not have the given version; `stat` shows its current version",
                "version No is not valid : {}"},
    Explanation{Errc::kNotEmpty, kNotEmpty, "{} has children; `deleteall` also deletes the children",
                "Node not empty: {}"},
    Explanation{
        Errc::kNoAuth, kNotAllowed,
        "the ACL of {} does not permit this; `getAcl` shows the ACL; --auth scheme:credentials or `addauth` adds an "
        "identity",
        "Insufficient permission : {}"},
    Explanation{Errc::kNoChildrenForEphemerals, kFailed,
                "cannot create {}: its parent is ephemeral, and ephemeral nodes cannot have children",
                "Ephemerals cannot have children: {}"},
    Explanation{Errc::kInvalidAcl, kFailed,
                "the server rejected the ACL for {}; the format is scheme:id:cdrwa, and the scheme auth needs --auth",
                "Acl is not valid : {}"},
    Explanation{Errc::kQuotaExceeded, kFailed,
                "the write would exceed the hard quota of {} or of a node above it; `tenant show` shows a tenant's "
                "quota, and `listquota` one of `setquota`",
                "Quota has exceeded : {}"},
    Explanation{Errc::kNoWatcher, kFailed, "this session has no such watch on {}",
                "KeeperErrorCode = No such watcher for {}"},
    Explanation{Errc::kUnimplemented, kFailed, "the server does not support this operation: {}",
                "KeeperErrorCode = Unimplemented for {}"},
    Explanation{Errc::kNotReadOnly, kNotAllowed,
                "the server has no quorum and accepts only reads; it refused the write to {}",
                "Not a read-only call: {}"},
    Explanation{Errc::kReconfigDisabled, kNotAllowed,
                "reconfiguration is disabled on the server (reconfigEnabled=false)",
                "KeeperErrorCode = Reconfig is disabled"},
    Explanation{Errc::kReconfigInProgress, kFailed, "another reconfiguration is in progress; try again later",
                "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)"},
    Explanation{
        Errc::kNewConfigNoQuorum, kFailed,
        "too few members of the new configuration are up to date to form a quorum; the leader's log names the others",
        "No quorum of new config is connected and up-to-date with the leader of last commmitted config - try invoking "
        "reconfiguration after new servers are connected and synced"},
    Explanation{
        Errc::kAuthFailed, kNotAllowed,
        "the server rejected the credentials of --auth or addauth; they begin with a scheme, as in digest:bob:secret",
        "KeeperErrorCode = AuthFailed for {}"},
    Explanation{Errc::kTokenUnknown, kNotAllowed,
                "the token is unknown; check that --token-file or ZABD_TOKEN has all of it, and one of this ensemble"},
    Explanation{Errc::kTokenExpired, kCredentialEnded, "the token has expired; ask an operator for a new one"},
    Explanation{Errc::kTokenRevoked, kCredentialEnded, "the token has been revoked; ask an operator for a new one"},
    Explanation{Errc::kCertificateRevoked, kCredentialEnded,
                "the certificate has been revoked; ask an operator for a new one"},
    Explanation{Errc::kRequestTooLarge, kFailed,
                "the request for {} exceeds zabctl's size limit; if the server allows more, set its jute.maxbuffer in "
                "zabctl.conf too"},
    Explanation{Errc::kConnectionLoss, kCannotConnect,
                "connection lost during the request for {}; a write may have been applied"},
    Explanation{Errc::kSessionExpired, kCannotConnect, "the session expired during the request for {}",
                "KeeperErrorCode = Session expired for {}"},
    Explanation{Errc::kSnapshotLost, kCannotConnect, "the read of {} was interrupted; try again"},
    Explanation{Errc::kClosed, kCannotConnect, "connection closed during the request for {}"},
    Explanation{Errc::kOperationTimeout, kTimeout, "no reply for {} within --timeout; a write may have been applied"},
    Explanation{Errc::kNotSent, kTimeout,
                "no connection for the request for {} within --timeout; nothing was sent. If a limit on sessions has "
                "ended the session, the server's log says so"},
};

Failure bad_arguments(const std::string& path) {
    const auto invalid = [&](const std::string& cause, std::string zkcli) {
        return Failure(kFailed, fmt::format("invalid path '{}': {}", path, cause), {std::move(zkcli)});
    };
    if (path.empty()) return invalid("it is empty; the root is /", "Path length must be > 0");
    if (!path.starts_with('/'))
        return invalid("a path begins with /, as in " + shell_word("/" + path), "Path must start with / character");
    if (path != "/" && path.ends_with('/'))
        return invalid("remove the / at its end", "Path must not end with / character");
    const auto closed = path + "/";
    for (std::size_t at = 1, index = 1; at < path.size(); ++index) {
        const auto caused_by = [&](const char* cause) {
            return fmt::format("Invalid path string \"{}\" caused by {} @{}", path, cause, index);
        };
        const auto [code_point, bytes] = first_character(std::string_view(path).substr(at));
        const auto through_next = std::string_view(closed).substr(0, at + 2);
        if (bytes == 0) return invalid("it is not UTF-8", caused_by("invalid character"));
        if (path[at - 1] == '/' && path[at] == '/')
            return invalid("it has an empty name between two slashes", caused_by("empty node name specified"));
        if (through_next.ends_with("/./") || through_next.ends_with("/../"))
            return invalid(". and .. are no names; write the whole path", caused_by("relative paths not allowed"));
        if (!znode::valid_path("/x" + path.substr(at, bytes) + "x"))
            return invalid(fmt::format("the character U+{:04X} is not allowed in a name", std::uint32_t{code_point}),
                           caused_by("invalid character"));
        at += bytes;
    }
    const bool reserved = path == "/" || znode::is_at_or_below(path, znode::kSystemPath);
    return {kFailed,
            reserved ? path + " belongs to the server, and cannot be deleted or replaced"
                     : "the server refused the arguments for " + path,
            {"Arguments are not valid : " + path}};
}

}  // namespace

Failure failure_of(const boost::system::error_code& error, const std::string& where) {
    if (error == boost::asio::error::operation_aborted) return {kInterrupted, "interrupted"};
    if (error == Errc::kBadArguments) return bad_arguments(where);
    if (error == Errc::kNoNode && where.starts_with('/') && !znode::valid_path(where)) {  // as servers answer a read
        const auto invalid = bad_arguments(where);
        return {kNoNode, invalid.what(), *invalid.zkcli()};
    }
    const std::string place = where.empty() ? "the server" : where;
    if (error == recipes::LockErrc::kContenderGone)
        return {
            kCannotConnect,
            fmt::format("the session expired during the wait for {}, or somebody deleted its node; try again", place)};
    if (error == recipes::LockErrc::kOpenPath) return {kUsage, fmt::format("{}: {}", place, error.message())};
    for (const auto& [errc, code, text, zkcli] : kExplanations) {
        if (error != errc) continue;
        const auto message = fmt::format(fmt::runtime(text), place);
        if (zkcli.empty()) return {code, message};
        const Failure failure(code, message, {fmt::format(fmt::runtime(zkcli), place)});
        return error == Errc::kNoAuth ? failure.refused_at(where, message) : failure;
    }
    return {kFailed, fmt::format("{}: {}", place, error.message())};
}

}  // namespace zabd::zabctl
