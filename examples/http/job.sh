#!/usr/bin/env bash
# For session.sh: runs a command and its children until `kill_at` at the latest, which is a value of SECONDS. A watchdog
# process, which is this file run as a program, enforces that if the script is killed, stopped or blocked.
job='' mark='' kill_at=0 interrupted='' daemons_spared=''
grace=2     # seconds from SIGTERM to kill_at
SECONDS=${EPOCHSECONDS:-$(date +%s)}      # the same clock in the script and in its watchdog

# locate PID: sets group and session.
locate() {
    local stat=''
    read -r -d '' stat 2> /dev/null < "/proc/$1/stat" || true
    [[ ${stat##*)} =~ [0-9]+\ ([0-9]+)\ ([0-9]+) ]] && group=${BASH_REMATCH[1]} session=${BASH_REMATCH[2]}
}

# Signals the command, its group and the marked processes, each once. Fails if no process is left.
signal_job() {
    local targets=("-$job") marked pid group session='' own_session
    if [[ $1 == 0 ]] && kill -0 -- "-$job" 2> /dev/null; then return 0; fi
    locate $$ || targets+=("$job")      # no /proc
    own_session=$session
    marked=$(grep -lsxz "$mark" /proc/[0-9]*/environ) || true
    marked=${marked/\/$job\//}
    for pid in "$job" ${marked//[^0-9]/ }; do
        if ! locate "$pid" || ((group == job)); then continue; fi
        if [[ ! $daemons_spared ]] || ((session == own_session)); then targets+=("$pid"); fi
    done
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
    await_job "$kill_at" && return 0      # in a trap, a bare return has the status from before the trap
    for _ in {1..10}; do    # not for ever: without an init, zombies stay
        signal_job KILL && sleep 0.1 || return 0
    done
}

lease_lasts() { ((SECONDS < kill_at - grace)); }
revoke_lease() { if lease_lasts; then kill_at=$((SECONDS + grace)); fi; }
# SIGPIPE ends only the subshell.
notify_watchdog() { (echo "$job $kill_at $daemons_spared" >&"$watchdog") 2> /dev/null || true; }

watch_lease() {
    local line
    read -r job kill_at || return 0
    while lease_lasts && read -r -a line -t $((kill_at - grace - SECONDS)).01; do
        kill_at=${line[1]} daemons_spared=${line[2]:-}
    done
    stop_job
}

start_job() {
    mark=ZABD_JOB_$$=$RANDOM    # in the environment of the job's processes
    # Signals to the script's group or name miss the watchdog.
    exec {watchdog}> >(
        exec &> /dev/null
        trap '' HUP INT QUIT TERM
        set -m
        (exec -a job-watchdog "$BASH" "${BASH_SOURCE[0]}" "$mark") <&0 &
    )
    # The job gets a process group of its own, except on a terminal. There it must share the foreground group with its
    # pipeline and its caller, and it decides what Ctrl-C does.
    if (: < /dev/tty) 2> /dev/null; then trap 'interrupted=yes' INT; else set -m; fi
    (
        trap - INT QUIT
        job=$BASHPID
        notify_watchdog
        exec {watchdog}>&-
        export "${mark?}"
        exec "$@"
    ) <&0 &
    job=$!
    set +m
}

# Returns the exit code of the command, which has ended.
job_result() {
    local code=0
    wait "$job" || code=$?
    if ((code <= 128)); then daemons_spared=yes && notify_watchdog; fi
    trap - INT
    if [[ $interrupted ]] && ((code == 130)); then kill -INT $$; fi       # only then does a calling script end too
    return "$code"
}

end_job() {
    [[ $job ]] || return 0
    stop_job
    trap - INT
    exec {watchdog}>&-
    job='' daemons_spared=''
}

if [[ ${BASH_SOURCE[0]} == "$0" ]]; then mark=$1 && watch_lease; fi
