#!/usr/bin/env bash
# What lock.sh, leader.sh and service.sh share: a session of zabd, with curl alone. docs/http.md explains the requests.
#
# ZABD_URLS    the members' HTTP endpoints, separated by blanks
# ZABD_TOKEN   an operator's token
read -ra members <<< "${ZABD_URLS:-http://127.0.0.1:8080}"
: "${ZABD_TOKEN:?must be the token of an operator}"
member=0 secret='' job=''

# try SECONDS METHOD PATH [BODY]: one request. Sets status and answer. If the member fails, turns to the next and fails.
try() {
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
    for _ in {1..20}; do
        try "$@" && break
        sleep 0.5
    done
    [[ $status == 2* ]]
}

field() { [[ $answer =~ \"$1\":\"?([^\",\}]*) ]] && echo "${BASH_REMATCH[1]}"; }
fail() { echo "$1: ${answer:-no member answers}" >&2 && exit 1; }

open_session() {
    renewed=$SECONDS
    request 10 POST sessions '{"timeout_ms": 15000}' || fail "no session"
    secret=$(field secret)
    trusted=$(($(field timeout_ms) / 1000 - 4))     # a renewal's 2 s, the pause, and the rounding of SECONDS
    trap close_session EXIT
}

# Stops the job first: its lock is free as soon as the session ends.
close_session() {
    if [[ $job ]] && kill "$job" 2> /dev/null; then wait "$job" || true; fi
    job=''
    for _ in "${members[@]}"; do
        try 2 POST sessions/close && break
    done
}

# Runs a command, and renews the session meanwhile. Fails with 75 before the session can have expired.
while_session_lives() {
    "$@" &
    job=$!
    while kill -0 "$job" 2> /dev/null; do
        local asked=$SECONDS
        if ((asked - renewed >= 2)) && try 2 POST sessions/renew; then
            [[ $status == 200 ]] || return 75
            renewed=$asked secret=$(field secret)
        fi
        ((SECONDS - renewed < trusted)) || return 75
        sleep 0.5
    done
    wait "$job"
}

# acquire locks/PATH or elections/PATH: waits for the grant, and exports its token.
acquire() {
    until request 65 POST "$1" "{\"wait_ms\": 60000, \"identifier\": \"$HOSTNAME:$$\"}"; do
        [[ $(field code) == NotGranted || $(field code) == ContenderGone ]] || fail "no grant"
    done
    ZABD_FENCING_TOKEN=$(field token)
    export ZABD_FENCING_TOKEN
}
