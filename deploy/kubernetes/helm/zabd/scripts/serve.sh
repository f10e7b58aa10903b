#!/bin/bash
# PID 1 of a member. It runs the server, and forwards SIGTERM only when the ensemble can spare this member.

runs() { kill -0 "$server" 2>/dev/null; }

start_server() {
    ZOO_MY_ID=$((FIRST_ID + ORDINAL)) ZOO_SERVERS=$lines ZOO_CFG_EXTRA="$ZOO_CFG_EXTRA $(wanted_members_key)" \
        /docker-entrypoint.sh zkServer.sh start-foreground &
    server=$!
}

# Sets `exit_code` to the server's.
stop_server() {
    kill "$server"
    # The pod's grace period is too long to end a server that hangs.
    { sleep 60 && kill -KILL "$server"; } &
    local killer=$!
    while runs; do wait "$server"; done
    wait "$server"
    exit_code=$?
    kill $killer
} 2>/dev/null

# await WHAT COMMAND...
await() {
    if ! "${@:2}"; then
        log info "waiting for $1"
        until [[ -n $deleted ]] || "${@:2}"; do pause; done
    fi
    [[ -z $deleted ]] || exit 0
}

# After a forced deletion, the previous pod's server may still run.
# shellcheck disable=SC2317  # called by `await`
volume_is_free() { [[ ! -e /data/zabd/lock ]] || flock --nonblock /data/zabd/lock true; }

read_lines() {
    local found
    found=$(first_lines) && lines=$found
}

# An ensemble that has not formed yet cannot be reconfigured.
restart_if_lines_are_outdated() {
    local before=$lines
    if has_joined || ! read_lines || [[ $lines == "$before" ]]; then return; fi
    log info "restarting the server, because the ensemble that it is to join has changed"
    stop_server
    start_server
}

deleted='' undeleted_announcer=
trap deleted=true TERM
await "another pod to release the volume" volume_is_free
rm -f /data/stop-now
prepare_members
if has_joined; then unmark_as_new; fi
announce_if_new
await "the Service $RELEASE-size to appear in DNS" read_lines
announce_undeleted
write_wanted_members &
start_server

for ((round = 1; ; round++)); do
    if [[ -n $deleted ]]; then break; fi
    runs || { wait "$server"; exit; }
    forget_inherited_members
    if has_joined; then unmark_as_new; fi
    if ((round % 5 == 0)); then restart_if_lines_are_outdated; fi
    pause
done

kill "$undeleted_announcer" 2>/dev/null
stop_announcing_new
while await_turn "$server"; stop_server; must_return; do start_server; done
exit "$exit_code"
