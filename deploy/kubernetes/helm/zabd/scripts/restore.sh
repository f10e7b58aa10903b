#!/bin/bash
# Runs before a voter starts, and fills its empty volume from an archive if the installation is new.
#
# Variables, which may be empty: FETCH, a command that puts the archive's files into the current directory. BUCKET, AT,
#            ZXID and HISTORY for `zabd restore`.

trap 'exit 1' TERM
set -o pipefail

# Runs a command with its output in the log. Unlike a command in the foreground, `wait` ends at a signal.
logged() {
    { "$@" 2>&1 | while IFS= read -r line || [[ -n $line ]]; do log info "$line"; done; } &
    wait $! || { log error "the restore has failed: see the lines above" && exit 1; }
}

# Whether another voter has had a leader. Its state may be newer than the archive's.
ensemble_has_formed() {
    local other
    for other in {0..14}; do
        if has_had_leader "$(voter "$other")"; then return; fi
    done
    return 1
}

# Sets `missing` to the other voters that have not yet shown that they are new too. Fails if there is one.
all_voters_are_new() {
    local other size
    missing="the Service $RELEASE-size"
    read_size || return
    missing=
    for ((other = 0; other < size; other++)); do
        if ((other == ORDINAL)) || [[ -n ${seen_new[other]} ]]; then continue; fi
        if is_new "$(voter $other)"; then
            seen_new[other]=true
        else
            missing+="${missing:+, }$RELEASE-$other"
        fi
    done
    [[ -z $missing ]]
}

# A voter that is away, or has no quorum, may have later writes than the archive. So this waits until all voters are
# new, or fails once the ensemble has formed.
await_new_installation() {
    local missing told='' seen_new=()
    until all_voters_are_new; do
        if ensemble_has_formed; then return 1; fi
        if [[ $missing != "$told" ]]; then
            log info "waiting for $missing: a restore needs all voters to be new. If the release has served before, \
and its members cannot form a quorum, upgrade with restore.done=true and run zabd recover"
        fi
        told=$missing
        pause
    done
    pause       # a restore that fails at once would end this pod's announcement before the others have seen it
    ! ensemble_has_formed
}

# The entrypoint writes myid at the first start. Without it, all files are those of an earlier attempt of this script.
if [[ -e /data/myid || (-e /data/zabd && ! -e /data/unfinished) ]]; then
    log info "nothing is restored: this member has data"
    exit 0
fi
mark_as_new
announce_if_new
trap stop_announcing_new EXIT
if await_new_installation; then
    cd /restore || exit
    if [[ -n $FETCH ]]; then logged /bin/sh -ec "$FETCH"; fi
    logged zabd restore --from "${BUCKET:-/restore}" --to /data --log-to "$ZOO_DATA_LOG_DIR" \
        ${AT:+--at "$AT"} ${ZXID:+--zxid "$ZXID"} ${HISTORY:+--history "$HISTORY"}
else
    rm -rf {"$ZOO_DATA_LOG_DIR",/data}/{zabd,unfinished}
    unmark_as_new
    log info "nothing is restored: this member gets its data from the leader"
fi
