#!/usr/bin/env bash
# For session.sh: runs a command and its children until `kill_at` at the latest, which is a value of SECONDS. A watchdog
# process enforces that if this script is killed, stopped or blocked.
job='' kill_at=0 interrupted='' terminal=''
grace=2     # seconds from SIGTERM to kill_at

# The job gets a process group of its own, except on a terminal. There it must share the foreground group with its
# pipeline and its caller, so a variable in the environment marks its processes.
if (: < /dev/tty) 2> /dev/null; then terminal=yes; fi
mark=ZABD_JOB_$$=$RANDOM

# Fails if no process is left.
signal_job() {
    local targets=("-$job")
    if [[ $terminal ]]; then
        mapfile -t targets < <(echo "$job" && grep -lsxz "$mark" /proc/[0-9]*/environ | cut -d/ -f3 | grep -vx "$job")
    fi
    kill "-$1" -- "${targets[@]}" 2> /dev/null
}

# await_job UNTIL: fails if a process is left then.
await_job() {
    while signal_job 0; do
        ((SECONDS < $1)) || return 1
        sleep 0.1 || true
    done
}

stop_job() {
    signal_job TERM && signal_job CONT || return 0
    await_job "$kill_at" && return
    for _ in {1..10}; do    # not for ever: without an init, zombies stay
        signal_job KILL && sleep 0.1 || return 0
    done
}

lease_lasts() { ((SECONDS < kill_at - grace)); }
revoke_lease() { if lease_lasts; then kill_at=$((SECONDS + grace)); fi; }
extend_lease() { (echo "$job $kill_at" >&"$watchdog") 2> /dev/null || true; }      # SIGPIPE ends only the subshell

watch_lease() {
    local line
    read -r job kill_at || return
    while lease_lasts && read -r -a line -t $((kill_at - grace - SECONDS)).01; do kill_at=${line[1]}; done
    stop_job
}

start_job() {
    exec {watchdog}> >(exec &> /dev/null; set -m; watch_lease <&0 &)
    if [[ $terminal ]]; then trap 'interrupted=yes' INT; else set -m; fi      # the job decides what Ctrl-C does
    (
        trap - INT QUIT
        job=$BASHPID
        extend_lease
        exec {watchdog}>&-
        export "${mark?}"
        if declare -F "$1" > /dev/null; then "$@"; else exec "$@"; fi
    ) <&0 &
    job=$!
    set +m
}

# Returns the exit code of the command, which has ended.
job_result() {
    local code=0
    wait "$job" || code=$?
    if signal_job 0; then sleep 0.5 || true; fi     # for a `tee` to write its last lines
    trap - INT
    if [[ $interrupted ]] && ((code == 130)); then kill -INT $$; fi       # only then does a calling script end too
    return "$code"
}

end_job() {
    [[ $job ]] || return 0
    stop_job
    trap - INT
    exec {watchdog}>&-
    job=''
}
