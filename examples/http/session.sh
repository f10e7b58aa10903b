#!/usr/bin/env bash
# What lock.sh, leader.sh and service.sh share: a session of zabd, with curl alone. docs/http.md explains the requests.
#
# ZABD_BUNDLE  an application's directory from `zabd init`, with the members, the CA and a certificate
# ZABD_TOKEN   without a bundle: the token of an application or an operator
# ZABD_URLS    the members' HTTP endpoints, separated by blanks; default: port 2282 of the bundle's, or 127.0.0.1:8080
# ZABD_LINGER  seconds for which processes may outlive the command, such as those of a process substitution; default 10
member=0 secret='' attempts=20 granted=''
# shellcheck source=examples/http/job.sh
source "$(dirname "${BASH_SOURCE[0]}")/job.sh"
# shellcheck source=examples/http/credentials.sh
source "$(dirname "${BASH_SOURCE[0]}")/credentials.sh"

# try SECONDS METHOD PATH [BODY]: one request. Sets asked, status and answer. If the member fails, turns to the next and
# fails.
try() {
    asked=$SECONDS
    # The headers come from a pipe, because every user of this machine can read a command line.
    answer=$(curl "${curl_options[@]}" --max-time "$1" --request "$2" --data-raw "${4:-}" --write-out '%{http_code}' \
        --header @<(printf '%s\n' "$authorization" "X-Zabd-Session: $secret" \
            'X-Zabd-Request: 1' 'Content-Type: application/json') "${members[member]%/}/api/v1/$3" 2>&1) ||
        explain_curl $?
    status=${answer: -3} answer=${answer%???}
    member_served
}

# explain_curl EXIT_CODE: replaces the answer, of which only curl's own line may be shown.
explain_curl() {
    local pattern=$'curl: \\([0-9]+\\) ([^\n]*)' cause=''
    [[ ! $answer =~ $pattern ]] || cause=": ${BASH_REMATCH[1]}"
    answer="no member answers (curl's exit code $1)${cause}000"
    [[ $cause != *'alert certificate revoked'* ]] || answer='the certificate has been revoked401'
}

member_served() {
    [[ $status == 000 || $status == 50[234] ]] || return 0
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
usage() { echo "usage: ${0##*/} $1 COMMAND [ARGUMENT...]" >&2 && exit 2; }

url_encoded() {
    local LC_ALL=C i byte
    for ((i = 0; i < ${#1}; i++)); do
        printf -v byte %d "'${1:i:1}"
        if [[ ${1:i:1} == [/a-zA-Z0-9._-] ]]; then printf %s "${1:i:1}"; else printf %%%02X $((byte & 255)); fi
    done
}

# The last request has renewed the session. Like every client, trust that for two thirds of the timeout.
note_renewal() {
    secret=$(field secret)
    renew_at=$((asked + timeout_ms / 7000)) kill_at=$((asked + timeout_ms * 2 / 3000))
}

open_session() {
    secret='' granted=''
    request 10 POST sessions '{"timeout_ms": 15000}' || fail "no session"
    timeout_ms=$(field timeout_ms)
    note_renewal
    trap close_session EXIT
    # A lease must have room for the grace, and for a renewal that gets no answer.
    ((timeout_ms >= 10000)) ||
        answer="raise the servers' maxSessionTimeout to 10000" fail "a session timeout of $timeout_ms ms is too short"
}

# Stops the job first: its lock is free as soon as the session ends.
close_session() {
    end_job
    for _ in "${members[@]}"; do
        try 2 POST sessions/close && break
    done
    trap - EXIT
}

# Fails if the session or the granted node is gone.
renew() {
    try 2 POST sessions/renew && lease_lasts || return 0
    [[ $status != 40[13] ]] || echo "${0##*/}: cannot renew the session: $answer" >&2
    [[ $status == 200 ]] || return 1
    note_renewal
    [[ ! $job ]] || notify_watchdog
    [[ $granted ]] && try 2 GET "raw/$granted" || return 0
    [[ $status != 404 ]]
}

# Renews the session if that is due. Fails if it may be lost.
keep_session() {
    if lease_lasts && ((SECONDS >= renew_at)); then renew || revoke_lease; fi
    lease_lasts
}

# Runs a command, and renews the session meanwhile. Fails with 75 before the session can have expired.
while_session_lives() {
    lease_lasts || return 75
    start_job "$@"
    while kill -0 "$job" 2> /dev/null && keep_session; do sleep 0.2 || true; done
    lease_lasts || return 75
    local code=0 until=$((SECONDS + ${ZABD_LINGER:-10}))
    job_result || code=$?
    ((code <= 128)) || until=$SECONDS
    while signal_job 0 && ((SECONDS <= until)); do
        keep_session || return 75
        sleep 0.1 || true
    done
    if signal_job 0; then
        echo "${0##*/}: stopping processes that outlived the command; let it wait for them, or raise ZABD_LINGER" >&2
        revoke_lease
    fi
    return "$code"
}

# await_answer PATH: asks for a grant, renews the session meanwhile, and sets status and answer. Fails if the renewals
# turn to another member, or the wait is nearly over. The request stays open then, so the next one takes over its place.
await_answer() {
    local asked_member=$member repeat_at=$((SECONDS + 20)) pipe part reply='' code=0
    exec {pipe}< <(
        exec 2> /dev/null
        try 30 POST "$1" "{\"wait_ms\": 25000, \"identifier\": \"$HOSTNAME:$$\"}" || true
        echo "$status $answer"
    )
    while ((code != 1)) && keep_session && ((member == asked_member && SECONDS < repeat_at)); do
        IFS='' read -r -d '' -t 0.5 -u "$pipe" part || code=$?      # 1: end of file
        reply+=${part:-} part=''
    done
    exec {pipe}<&-
    ((code == 1)) && read -r status answer <<< "$reply"
}

# acquire locks/PATH or elections/PATH: waits for the grant, and exports its token. Fails with 75 if the session may be
# lost.
acquire() {
    local path failures=0
    path=$(url_encoded "$1")
    while keep_session; do
        if ! await_answer "$path"; then
            failures=0
        elif ! member_served; then
            ((++failures != attempts)) || fail "no grant"
            sleep 0.5
        elif [[ $status == 200 && $answer =~ (/_c_[a-z0-9-]+)\" ]]; then
            granted=${path#*/}${BASH_REMATCH[1]}
            ZABD_FENCING_TOKEN=$(field token)
            export ZABD_FENCING_TOKEN ZABD_LOCK_TOKEN=$((ZABD_FENCING_TOKEN))       # hexadecimal and decimal
            return 0
        else
            [[ $status != 410 ]] || break
            [[ $(field code) == NotGranted || $(field code) == ContenderGone ]] || fail "no grant"
        fi
    done
    return 75
}
