#!/bin/bash
# Runs before a voter starts, and fills its empty volume from an archive, unless the ensemble has formed already.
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

# The entrypoint writes myid at the first start. Without it, all files are those of an earlier attempt of this script.
if [[ -e /data/myid || (-e /data/zabd && ! -e /data/unfinished) ]]; then
    log info "nothing is restored: this member has data"
elif ensemble_has_formed; then
    rm -rf {"$ZOO_DATA_LOG_DIR",/data}/{zabd,unfinished}
    log info "nothing is restored: this member gets its data from the leader"
else
    cd /restore || exit
    if [[ -n $FETCH ]]; then logged /bin/sh -ec "$FETCH"; fi
    TMPDIR=/restore logged zabd restore --from "${BUCKET:-/restore}" --to /data --log-to "$ZOO_DATA_LOG_DIR" \
        ${AT:+--at "$AT"} ${ZXID:+--zxid "$ZXID"} ${HISTORY:+--history "$HISTORY"}
fi
