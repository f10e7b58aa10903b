#!/usr/bin/env bash
# Runs a command while this candidate leads. If leadership may be lost, stops the command and becomes a candidate again.
#
#     examples/http/leader.sh /service/leader ./serve.sh
set -euo pipefail
# shellcheck source=examples/http/session.sh
source "$(dirname "${BASH_SOURCE[0]}")/session.sh"
attempts=-1     # no limit: a candidate outlasts any outage

[[ $# -ge 2 && $1 == /* ]] || usage /PATH
while true; do
    open_session
    acquire "elections$1" && while_session_lives "${@:2}" && code=0 || code=$?
    ((code == 75)) || exit "$code"
    close_session
done
