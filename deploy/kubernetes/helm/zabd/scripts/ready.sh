#!/bin/bash
# The voters' readiness probe. Usually it asks for /readyz and a vote. But the controller replaces the next pod only
# while all pods with higher ordinals are ready, so the probe must let some rollouts proceed before there is a quorum.
#
# Variables: REVIVED, the release's revision. It is set only if the upgrade found no quorum.

readonly served_file=/data/served-in-revision

awaits_revival() { [[ -n $REVIVED ]] && ! grep -qsx "$REVIVED" $served_file; }

# Whether the committed members, which end at an empty line, do not have this one as a voter.
lacks_vote() {
    grep -qs '^server\.' /data/zabd/members &&
        ! sed '/^$/q' /data/zabd/members | grep -q "^server\.$((ORDINAL + 1))=.*:participant"
}

if awaits_revival && has_had_leader "$POD_NAME"; then echo "$REVIVED" >$served_file; fi
if serves "$POD_NAME"; then
    if lacks_vote; then
        echo "this member serves, but has no vote"
        exit 1
    fi
elif ((ORDINAL > 0)) && { awaits_revival || lacks_vote; }; then
    # Too few pods are replaced yet to form a quorum. Without this, the controller would wait for them for ever.
    # A rollback may bring back a removed member, when the remaining voters cannot start with their values.
    ! serving_voter
else
    exit 1
fi
