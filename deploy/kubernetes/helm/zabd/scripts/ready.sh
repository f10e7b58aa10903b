#!/bin/bash
# The voters' readiness probe. Usually it asks for /readyz and a vote. But the controller replaces the next pod only
# while all pods with higher ordinals are ready, so the probe must hold some rollouts back, and let others proceed.
#
# Variables: UNGUARDED, the addresses of the pods that stop at once when they are deleted, by ordinal, or "-".
#            REVIVED, the release's revision if it found no quorum. VOTERS, the value of `replicas`.
#            They are set only after an upgrade that needs them.

readonly served_file=/data/served-in-revision

# Prints how many of the other voters serve.
serving_others() {
    local other
    for ((other = 0; other < VOTERS; other++)); do
        if ((other != ORDINAL)); then { serves "$(voter $other)" && echo; } & fi
    done | wc -l
}

# Whether a pod of chart 0.2.0 is next to be replaced.
unguarded_is_next() {
    local addresses
    read -ra addresses <<<"$UNGUARDED"
    ((ORDINAL > 0)) && [[ ${addresses[ORDINAL - 1]:--} != - ]] && serves "${addresses[ORDINAL - 1]}"
}

awaits_revival() { [[ -n $REVIVED ]] && ! grep -qsx "$REVIVED" $served_file; }

# Whether the committed members, which end at an empty line, do not have this one as a voter.
lacks_vote() {
    grep -qs '^server\.' /data/zabd/members &&
        ! sed '/^$/q' /data/zabd/members | grep -q "^server\.$((ORDINAL + 1))=.*:participant"
}

if awaits_revival && has_had_leader "$POD_NAME"; then echo "$REVIVED" >$served_file; fi
if serves "$POD_NAME"; then
    if lacks_vote && ! awaits_old_pods; then
        echo "this member serves, but has no vote"
        exit 1
    fi
    # This member would stay and the next one would go, so the count is the same.
    ! unguarded_is_next || (($(serving_others) >= $(needed_of "$VOTERS")))
elif ((ORDINAL > 0)) && { awaits_revival || lacks_vote; }; then
    # Too few pods are replaced yet to form a quorum. Without this, the controller would wait for them for ever.
    # A rollback may bring back a removed member, when the remaining voters cannot start with their values.
    ! serving_voter || awaits_old_pods
else
    awaits_old_pods
fi
