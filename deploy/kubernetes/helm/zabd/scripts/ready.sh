#!/bin/bash
# The readiness probe that replaces plain /readyz after an upgrade that found no quorum, or pods of chart 0.2.0. The
# controller replaces the next pod only while all pods with higher ordinals are ready, so this probe paces the rollout.
#
# Variables: UNGUARDED, the addresses of the pods that stop at once when they are deleted, by ordinal, or "-".
#            REVIVED, the release's revision if it found no quorum.

readonly ordinal=${POD_NAME##*-} served_file=/data/served-in-revision

# Prints how many of the other voters serve.
serving_others() {
    local other
    for ((other = 0; other < VOTERS; other++)); do
        if ((other != ordinal)); then { serves "$(voter $other)" && echo; } & fi
    done | wc -l
}

# Whether a pod of chart 0.2.0 is next to be replaced.
unguarded_is_next() {
    local addresses
    read -ra addresses <<<"$UNGUARDED"
    ((ordinal > 0)) && [[ ${addresses[ordinal - 1]:--} != - ]] && serves "${addresses[ordinal - 1]}"
}

if serves "$POD_NAME"; then
    if [[ -n $REVIVED ]] && ! grep -qsx "$REVIVED" $served_file; then echo "$REVIVED" >$served_file; fi
    # This member would stay and the next one would go, so the count is the same.
    (($(serving_others) >= $(needed_of "$VOTERS"))) || ! unguarded_is_next
else
    # Too few pods are replaced yet to form a quorum. Without this, the controller would wait for them for ever.
    [[ -n $REVIVED ]] && ((VOTERS - ordinal <= VOTERS / 2)) && ! grep -qsx "$REVIVED" $served_file &&
        (($(serving_others) == 0))
fi
