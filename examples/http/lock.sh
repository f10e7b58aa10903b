#!/usr/bin/env bash
# Runs a command under a lock, with its fencing token in ZABD_LOCK_TOKEN. Ends with the command's exit code, or stops
# the command and ends with 75 if the lock may be lost.
#
#     examples/http/lock.sh /locks/report ./nightly.sh
set -euo pipefail
# shellcheck source=examples/http/session.sh
source "$(dirname "${BASH_SOURCE[0]}")/session.sh"

[[ $# -ge 2 && $1 == /* ]] || usage /PATH
open_session
acquire "locks$1"
while_session_lives "${@:2}"
