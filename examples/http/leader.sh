#!/usr/bin/env bash
# Runs a command while this candidate leads. If leadership may be lost, stops the command and becomes a candidate again.
#
#     examples/http/leader.sh /service/leader ./serve.sh
set -euo pipefail
# shellcheck source=examples/http/session.sh
source "$(dirname "${BASH_SOURCE[0]}")/session.sh"
attempts=-1     # no limit: a candidate outlasts any outage

lead() {
    acquire "elections$1"
    exec "${@:2}"
}

while true; do
    open_session
    while_session_lives lead "$@" && code=0 || code=$?
    ((code == 75)) || exit "$code"
    close_session
done
