#!/usr/bin/env bash
# Conditions and exit codes, as a user's script has them. The environment is that of curl.sh and command_line.sh.
set -u

# --- a job under a lock that only its owner may change
zabctl --auth digest:ann:secret lock /jobs/report --acl auth::cdrwa,world:anyone:r --container-parents \
    --kill-after 2s -- sh -c 'zabctl deleteall /jobs/report; echo "a stranger deletes it: $?"; exit 7' 2>>messages
echo "the job's exit code: $?"

# --- a write that only applies to the node that was read, and not to a later one of the same name
put() {
    curl --silent --output answer --write-out '%{http_code}\n' --request PUT --data-raw "$2" \
        --header "Authorization: Bearer $ZABD_TOKEN" --header 'X-Zabd-Request: 1' "http://$ENDPOINT/api/v1/raw/$1"
}
put config first
[[ $(<answer) =~ \"czxid\":\"([^\"]*) ]] && czxid=${BASH_REMATCH[1]}
put "config?czxid=$czxid" second
zabctl delete /config
zabctl create /config other
put "config?czxid=$czxid" third
zabctl get /config

# --- a health check
zabctl status >>messages
echo "healthy: $?"
zabctl --server "$NOBODY" --timeout 1s status >>messages 2>&1
echo "unreachable: $?"
