#!/usr/bin/env bash
# Coordination with curl alone, and zabctl's commands that ask the HTTP endpoint, as a user's script has them. The server is
# in ZABD_SERVER, its endpoint in ENDPOINT, an operator's token in ZABD_TOKEN; zabd and zabctl are in PATH.
set -u

# api SECRET METHOD PATH [BODY]: prints the status, and leaves the body in the file answer.
api() {
    curl --silent --output answer --write-out "$2 ${3%%\?*}: %{http_code}\n" --request "$2" --data-raw "${4:-}" \
        --header "Authorization: Bearer $ZABD_TOKEN" --header "X-Zabd-Session: $1" --header 'X-Zabd-Request: 1' \
        --header 'Content-Type: application/json' "http://$ENDPOINT/api/v1/$3"
}
field() { [[ $(<answer) =~ \"$1\":\"?([^\",\}]*) ]] && echo "${BASH_REMATCH[1]}"; }

# --- two sessions
api '' POST sessions '{"timeout_ms": 40000}'
ann=$(field secret)
field timeout_ms
api '' POST sessions '{"timeout_ms": 40000}'
ben=$(field secret) bens_id=$(field id)
api "$ann" POST sessions/renew

# --- a lock, which zabctl respects
api "$ann" POST locks/report '{"identifier": "ann"}'
first=$(field token)
api "$ben" POST locks/report '{"wait_ms": 0}'
field code
zabctl lock /report --wait 0.1 -- true 2>>messages
echo "zabctl has to wait: $?"
zabctl locks /report --json | grep -c '"ann"'
api "$ann" DELETE "locks/report?token=$first"
api "$ben" POST locks/report
(($(field token) > first)) && echo "the token has grown"

# --- a leader and its address, until an operator closes its session
api "$ben" POST elections/leader '{"identifier": "ben"}'
api "$ben" PUT 'raw/service/address?ephemeral=true&parents=true' host-b:80
zabctl get /service/address
zabctl session close "$bens_id" >>messages 2>&1
echo "closed: $?"
api "$ann" POST elections/leader
api "$ben" POST sessions/renew
api '' GET raw/service/address
api "$ann" POST sessions/close

# --- a backup
{ zabctl backup backups --http "$ENDPOINT" && zabd verify backups && zabd restore --from backups --to data; } >>messages 2>&1
echo "backed up, verified and restored: $?"
