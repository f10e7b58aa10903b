#!/usr/bin/env bash
# What lock.sh, leader.sh and service.sh share: a session of zabd, with curl alone. docs/http.md explains the requests.
#
# ZABD_URLS    the members' HTTP endpoints, separated by blanks
# ZABD_TOKEN   an operator's token
read -ra members <<< "${ZABD_URLS:-http://127.0.0.1:8080}"
: "${ZABD_TOKEN:?must be the token of an operator}"
member=0 secret='' attempts=20 grant_file=''
# shellcheck source=examples/http/job.sh
source "$(dirname "${BASH_SOURCE[0]}")/job.sh"

# try SECONDS METHOD PATH [BODY]: one request. Sets asked, status and answer. If the member fails, turns to the next and
# fails.
try() {
    asked=$SECONDS
    # The headers come from a pipe, because every user of this machine can read a command line.
    answer=$(curl --silent --max-time "$1" --request "$2" --data-raw "${4:-}" --write-out '%{http_code}' \
        --header @<(printf '%s\n' "Authorization: Bearer $ZABD_TOKEN" "X-Zabd-Session: $secret" \
            'X-Zabd-Request: 1' 'Content-Type: application/json') "${members[member]}/api/v1/$3") || answer=000
    status=${answer: -3} answer=${answer%???}
    [[ $status == 000 || $status == 50[34] ]] || return 0
    member=$(((member + 1) % ${#members[@]}))
    return 1
}

# request SECONDS METHOD PATH [BODY]: repeats it until a member answers, and fails unless that is a success.
request() {
    local attempt
    for ((attempt = 0; attempt != attempts; attempt++)); do
        try "$@" && break
        sleep 0.5
    done
    [[ $status == 2* ]]
}

field() { [[ $answer =~ \"$1\":\"?([^\",\}]*) ]] && echo "${BASH_REMATCH[1]}"; }
fail() { echo "$1: ${answer:-no member answers}" >&2 && exit 1; }

# The last request has renewed the session. Like every client, trust that for two thirds of the timeout.
note_renewal() {
    secret=$(field secret)
    renew_at=$((asked + timeout_ms / 7000)) kill_at=$((asked + timeout_ms * 2 / 3000))
}

open_session() {
    secret=''
    request 10 POST sessions '{"timeout_ms": 15000}' || fail "no session"
    timeout_ms=$(field timeout_ms)
    note_renewal
    trap close_session EXIT
}

# Stops the job first: its lock is free as soon as the session ends.
close_session() {
    end_job
    rm -f "$grant_file"
    for _ in "${members[@]}"; do
        try 2 POST sessions/close && break
    done
    trap - EXIT
}

# Fails if the session or the granted node is gone.
renew() {
    local granted=''
    [[ ! -s $grant_file ]] || granted=$(< "$grant_file")
    try 2 POST sessions/renew && lease_lasts || return 0
    [[ $status == 200 ]] || return 1
    note_renewal
    extend_lease
    [[ $granted ]] && try 2 GET "raw/$granted" || return 0
    [[ $status != 404 ]]
}

# Runs a command, and renews the session meanwhile. Fails with 75 before the session can have expired.
while_session_lives() {
    grant_file=$(mktemp) || grant_file=''     # acquire runs in the job, and names its node here
    start_job "$@"
    while lease_lasts && kill -0 "$job" 2> /dev/null; do
        ((SECONDS < renew_at)) || renew || revoke_lease
        sleep 0.2 || true
    done
    lease_lasts || return 75
    job_result
}

# acquire locks/PATH or elections/PATH: waits for the grant, and exports its token.
acquire() {
    until request 65 POST "$1" "{\"wait_ms\": 60000, \"identifier\": \"$HOSTNAME:$$\"}"; do
        [[ $status != 410 ]] || exit 75
        [[ $(field code) == NotGranted || $(field code) == ContenderGone ]] || fail "no grant"
    done
    [[ $grant_file && $answer =~ \"node\":\"[^\"]*(/[^/\"]+)\" ]] && echo "${1#*/}${BASH_REMATCH[1]}" > "$grant_file"
    ZABD_FENCING_TOKEN=$(field token)
    export ZABD_FENCING_TOKEN
}
