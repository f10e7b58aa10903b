#!/bin/bash
# PID 1 of a member. It runs the server, and forwards SIGTERM only when the ensemble can spare this member.
#
# The StatefulSet's controller deletes pods regardless of the disruption budget and of the pods with lower ordinals.
# A deleted pod keeps running, and keeps its DNS name, for its grace period. So the pod itself decides when to exit.
#
# Variables: FIRST_ID, the id of the member with ordinal 0. It is above VOTERS for observers.
#
# Most functions run in the trap, where `return` and `exit` need a number.
# shellcheck disable=SC2317

readonly ordinal=${POD_NAME##*-} leaving_port=2889 stop_file=/data/stop-now

# Whether a DNS name in the cluster exists. Nothing is sent to it.
resolves() { { : >"/dev/udp/$1.svc/9"; } 2>/dev/null; }

# Prints how many voters the release has now, which is encoded in a Service's name. 0: it is uninstalled.
wanted_voters() {
    local count members=$RELEASE-members.$POD_NAMESPACE
    if ! resolves "$members" && resolves kubernetes.default && ! resolves "$members"; then
        echo 0
        return 0
    fi
    for count in "$VOTERS" {1..15} "$VOTERS"; do
        if resolves "$RELEASE-voters-$count.$POD_NAMESPACE"; then break; fi
    done
    echo "$count"
}

# Whether the member on this host has announced that it leaves. A proxy that accepts every connection closes it again.
leaves() {
    # shellcheck disable=SC2016  # the inner shell expands it
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && { read -rt 0.1 <&3; (($? > 128)); }' "$1" "$leaving_port" \
        2>/dev/null
}

stays() { ! leaves "$1" && serves "$1"; }

serves_or_looks() { serves "$1" || [[ $(get "$1" 8080 /readyz) == *"there is no leader"* ]]; }

# others TEST COUNT NEEDED: whether NEEDED others of the first COUNT voters pass the test. Sets `missing` to the rest.
others() {
    local other found=0
    missing=
    for ((other = 0; other < $2; other++)); do
        if ((other == ordinal)); then continue; fi
        if "$1" "$(voter "$other")"; then ((++found)); else missing+=" $RELEASE-$other"; fi
    done
    ((found >= $3))
}

# Several members may want to stop at once. Each announces that it leaves before it looks at the others, and the
# announcement lasts as long as the container. So of two members at least one sees the other, and tries again later.
take_turn() {
    others serves "$@" || return 1
    nc -dlk "$POD_NAME" "$leaving_port" &>/dev/null &
    local announcer=$!
    until leaves "$POD_NAME" || ! kill -0 "$announcer" 2>/dev/null; do sleep 0.05; done
    if others stays "$@"; then return 0; fi
    kill "$announcer" 2>/dev/null
    return 1
}

may_leave() {
    local wanted
    wanted=$(wanted_voters)
    if ((wanted == 0)); then
        true
    elif ((wanted > VOTERS)) && ! serves "$(voter "$VOTERS")"; then
        # The new members wait until all old ones restart together.
        true
    elif ((wanted >= VOTERS)); then
        take_turn "$VOTERS" "$(needed_of "$VOTERS")"
    elif ((ordinal >= wanted)); then
        # One member may have restarted with the new list too soon. While this one leads, it looks for a leader in vain.
        others serves_or_looks "$wanted" "$wanted" && others serves "$wanted" $((wanted - 1))
    else
        # The removed member goes first: a member with the new list could not follow it.
        missing=" the end of $RELEASE-$wanted"
        ! serves "$(voter "$wanted")" && take_turn "$wanted" $((wanted - 1))
    fi
}

# A member that has not served for longer than an election takes is not part of a quorum.
await_turn() {
    local served=$SECONDS told=
    while kill -0 "$server" 2>/dev/null && [[ ! -e $stop_file ]] && ! may_leave; do
        if serves "$POD_NAME"; then served=$SECONDS; elif ((SECONDS - served >= 10)); then break; fi
        if [[ $missing != "$told" ]]; then
            log warning "asked to stop, but the quorum needs this member: waiting for$missing"
            told=$missing
        fi
        sleep "0.$((RANDOM % 8 + 2))"
    done
}

# Exits with the server's exit code. A signal interrupts `wait`.
await_end() {
    while kill -0 "$server"; do wait "$server"; done 2>/dev/null
    wait "$server" 2>/dev/null
    exit $?
}

stop() {
    trap : TERM
    [[ -n ${server:-} ]] || exit 0
    if ((FIRST_ID <= VOTERS)); then await_turn; fi
    kill "$server" 2>/dev/null
    # The pod's grace period is too long to end a server that hangs.
    { sleep 60 && kill -KILL "$server"; } &
    await_end
}

trap stop TERM
rm -f $stop_file
ZOO_MY_ID=$((FIRST_ID + ordinal)) /docker-entrypoint.sh zkServer.sh start-foreground &
server=$!
await_end
