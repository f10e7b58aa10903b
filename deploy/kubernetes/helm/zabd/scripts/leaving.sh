#!/bin/bash
# Decides when the ensemble can spare a member whose pod is deleted.
#
# The StatefulSet's controller deletes pods regardless of the disruption budget and of the pods with lower ordinals.
# A deleted pod keeps running, and keeps its DNS name, for its grace period. So the pod itself decides when to exit.

readonly leaving_port=2889 dns_cache_seconds_max=60 observer_patience_seconds=45

is_uninstalled() {
    local members=$RELEASE-members.$POD_NAMESPACE.svc
    ! resolves "$members" && resolves kubernetes.default.svc && ! resolves "$members"
}

is_paused() {
    local published
    read_published_size && [[ $published == 0 && $(with_undeleted 0) == 0 ]]
}

must_stop() { [[ -e /data/stop-now ]] || is_uninstalled || is_paused; }

# Whether no pod will replace this one.
is_surplus() {
    local size
    ! is_observer && read_size && ((ORDINAL >= size)) && ((ORDINAL >= $(with_undeleted "$size")))
}

# Such a pod may have the vote that the others lack, even if it has not learned of that vote yet.
is_irreplaceable() { has_joined && is_surplus && ! serving_voter >/dev/null; }

# Whether the member on this host has announced that it leaves.
leaves() { announces "$1" $leaving_port; }

stays() { ! leaves "$1" && serves "$1"; }

# others TEST NEEDED KIND ORDINAL...: whether NEEDED other members pass the test. Sets `awaited` to the rest.
others() {
    local other host found=0
    awaited=
    for other in "${@:4}"; do
        if ((other == ORDINAL)); then continue; fi
        host=$("$3" "$other")
        if "$1" "$host"; then ((++found)); else awaited+=" ${host%%.*}"; fi
    done
    ((found >= $2))
}

# Several members may want to stop at once. Each announces that it leaves before it looks at the others, and the
# announcement lasts as long as the container. So of two members at least one sees the other, and tries again later.
take_turn() {
    others serves "$@" || return
    nc -dlk "$POD_NAME" "$leaving_port" &>/dev/null &
    local announcer=$!
    until leaves "$POD_NAME" || ! kill -0 "$announcer" 2>/dev/null; do sleep 0.05; done
    if others stays "$@"; then return; fi
    kill "$announcer" 2>/dev/null
    return 1
}

# How many of $1 voters must serve while one restarts: a quorum, or all others if they are too few for one.
needed_of() { echo $(($1 > 2 ? $1 / 2 + 1 : $1 - 1)); }

# voter_may_leave SECONDS_SINCE_DELETION
voter_may_leave() {
    local voters
    mapfile -t voters < <(recorded_voters)
    if is_surplus; then
        awaited=" its removal from the ensemble"
    elif ((${#voters[@]} == 2 && ORDINAL > 0 && $1 < dns_cache_seconds_max)); then
        # If this pod is surplus after all, the other could never remove it.
        awaited=" DNS to confirm the number of replicas"
    else
        take_turn "$(needed_of ${#voters[@]})" voter "${voters[@]}" && return
        awaited+=". If such a member needs other values to start, delete its pod"
    fi
    return 1
}

# may_leave SECONDS_SINCE_DELETION
may_leave() {
    if is_observer; then
        # shellcheck disable=SC2046  # splits on purpose
        (($1 >= observer_patience_seconds)) || take_turn $((OBSERVERS > 1)) observer $(seq 0 $((OBSERVERS - 1)))
    elif votes; then
        voter_may_leave "$1"
    fi
}

# await_turn PID. A member that has not served for longer than an election takes is not part of a quorum.
await_turn() {
    local began=$SECONDS served=$SECONDS unserved told=
    while kill -0 "$1" 2>/dev/null && ! must_stop; do
        forget_inherited_members
        if serves "$POD_NAME"; then served=$SECONDS; fi
        # Now, because the lookups below are slow when DNS fails.
        unserved=$((SECONDS - served))
        if is_irreplaceable; then
            awaited=" the other members"
        elif ((unserved >= 10)) || may_leave $((SECONDS - began)); then
            return
        fi
        if ! is_observer && [[ $awaited != "$told" ]]; then
            log warning "asked to stop, but the quorum needs this member: waiting for$awaited"
            told=$awaited
        fi
        sleep "0.$((RANDOM % 8 + 2))"
    done
}

# After the server has ended: it may have crashed, or got a vote in its last moment. The others need time to notice.
must_return() { ! must_stop && is_surplus && sleep 2 && is_irreplaceable; }
