#!/usr/bin/env bash
# What is only on zabctl's command line, as a user's script has it. The server is in ZABD_SERVER, an address at which nobody
# listens in NOBODY, zabctl in PATH; the script writes files where it is started.
# shellcheck disable=SC2016     # of some variables the values are for the commands under a lock
set -u

# Each command with its results and its exit code; messages are for people.
ask() {
    echo "\$ zabctl $*"
    zabctl "$@" 2>>messages
    echo "exit code $?"
}

# --- settings, in front of the command and behind it
ask --server "$ZABD_SERVER" --timeout 10s --session-timeout 8000ms create /app root
ask --server "$ZABD_SERVER/app" --timeout 1m --read-only create /below --json
ask --json get /app
ask --auth digest:bob:secret --auth digest:eve:secret create /secret x auth::cdrwa
ask --auth digest:bob:secret get /secret
ask --version
ask version --json
ask help >/dev/null && zabctl help --markdown >/dev/null && zabctl help get >/dev/null && zabctl get --help >/dev/null
echo "help: $?"

# --- data from files, and as they are
printf 'from\0a file' >data
ask create /app/file -f data
ask get /app/file --json
zabctl get --raw /app/file | cmp - data && zabctl get -r /app/file | cmp - data && echo "the same bytes"
printf 'from standard input' | ask set /app/file --file -
ask get /app/file
ask set /app/file -- -5
ask get /app/file
printf 'set /app/file 1\ncheck /app/file -v 3\n' >operations
ask multi -f operations
ask multi 'create /app/m x; delete /app/m'
ask --json multi set /app/file 2 ';' check /app/file

# --- export and import
ask create /app/guarded x world:anyone:rwa
ask export /app
ask export -o exported /app
ask import /copy -f exported
ask import /copy --existing skip <exported
ask import /copy --file exported --existing overwrite --json
ask import /copy --existing fail <exported
zabctl export --output - /copy >/dev/null 2>&1
ask ls -R /copy

# --- events
(zabctl get -w /app/file --json && echo "the watch has fired") >watched 2>>messages &
zabctl watch -r -n 2 /app --json >events 2>watching &
until grep -qs watching watching && test -s watched; do sleep 0.05; done
zabctl set /app/file changed
zabctl create /app/new
wait
cat watched events

# --- under a lock, and as a leader
ask lock /lock -- sh -c 'test "$ZABD_LOCK_TOKEN" -gt 0 && echo "holds $ZABD_LOCK_PATH"; exit 7'
ask elect /leader --id node-7 --wait 10 -- zabctl elect /leader
ask lock /lock --id node-8 -- zabctl lock /lock --wait 0.1 -- true
ask lock /lock --json
ask lock /lock -- ./no-such-program
zabctl lock /lock -- sh -c 'zabctl delete "$ZABD_LOCK_PATH"; exec sleep 10' 2>>messages
echo "the lock was lost: $?"

# --- the servers
zabctl status | awk 'NR > 1 { print $1, $2 }'
ask status --named --json
ask --json bench --clients 2 --seconds 0.2 --write-percent 50 --size 10 /app
ask reconfig --add 'server.9=127.0.0.1:1:2;3' -v 0 -s
ask reconfig --remove 9
ask reconfig --members 'server.9=127.0.0.1:1:2;3'

# --- exit codes
ask get
ask get /none
ask create /app
ask set /app x -v 7
ask delete /app
ask create /read-only x world:anyone:r
ask set /read-only y
ask setquota -n 1 /
zabctl --server "$NOBODY" --timeout 100ms get / 2>>messages
echo "nobody there: $?"
timeout --preserve-status -s INT 0.5 zabctl watch /app 2>>messages
echo "interrupted: $?"
