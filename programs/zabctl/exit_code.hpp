// The exit codes of zabctl. Scripts depend on them. `zabctl help --markdown` and docs/reference list this table.
#pragma once

#include <array>
#include <string_view>

namespace zabd::zabctl {

enum ExitCode : int {
    kOk = 0,
    kFailed = 1,
    kUsage = 2,
    kCannotConnect = 3,
    kTimeout = 4,
    kNoNode = 5,
    kNodeExists = 6,
    kBadVersion = 7,
    kNotEmpty = 8,
    kNotAllowed = 9,
    kLockLost = 10,
    kDrift = 11,
    kPositionTooOld = 12,
    kOtherHistory = 13,
    kCredentialEnded = 14,
    kCannotRun = 126,
    kInterrupted = 130,
};

struct ExitCodeMeaning {
    ExitCode code;
    std::string_view meaning;
};

inline constexpr std::array kExitCodes{
    ExitCodeMeaning{kOk, "success"},
    ExitCodeMeaning{kFailed, "the command failed for a reason that has no code of its own"},
    ExitCodeMeaning{kUsage, "invalid command line, or an argument that the server refused; nothing was changed"},
    ExitCodeMeaning{kCannotConnect, "no session could be opened, or the connection or the session was lost"},
    ExitCodeMeaning{kTimeout, "no reply within --timeout (a write may have been applied); lock, elect: --wait expired"},
    ExitCodeMeaning{kNoNode, "the node does not exist"},
    ExitCodeMeaning{kNodeExists, "the node already exists"},
    ExitCodeMeaning{kBadVersion, "the node does not have the given version"},
    ExitCodeMeaning{kNotEmpty, "the node has children"},
    ExitCodeMeaning{kNotAllowed, "the node's ACL or the server does not permit the operation"},
    ExitCodeMeaning{kLockLost, "lock, elect: the lock or the leadership was lost while the command ran"},
    ExitCodeMeaning{kDrift, "apply --dry-run: the subtree differs from the directory"},
    ExitCodeMeaning{kPositionTooOld, "watch: the position is older than the server's log"},
    ExitCodeMeaning{kOtherHistory, "watch: the position is from before a restore, or of another ensemble"},
    ExitCodeMeaning{kCredentialEnded, "the token has expired, or the token or the certificate has been revoked"},
    ExitCodeMeaning{kCannotRun, "lock, elect, register, watch: the command could not be started"},
    ExitCodeMeaning{kInterrupted, "interrupted by Ctrl-C or SIGTERM"},
};

}  // namespace zabd::zabctl
