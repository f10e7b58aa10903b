#!/bin/bash
# Which members the release wants, and which ones the ensemble has. Voters are given by their ordinals, one per line.
#
# Each pod writes the wanted lines into a file, and the leader's server changes the membership to match
# (zabd.wantedMembersFile). A size has no version: `helm template` knows no revision, and a rollback brings back an old
# one. So two rules keep an outdated size from undoing a newer one:
#
# - A running voter is removed only after Kubernetes has deleted its pod.
# - A change is reversed only after all DNS answers from before it have expired.
#
# Variables: OBSERVERS, how many the release has. FIRST_ID, the id of the pod with ordinal 0.

readonly wanted_file=/data/wanted-members record=/data/zabd/members inherited=/data/inherited-members
readonly undeleted_port=2890
# A member of a release that restores is new until it has joined an ensemble. Meanwhile it listens on this port.
readonly new_file=/data/.new-member new_port=2891

is_observer() { ((FIRST_ID > 1)); }

# A standalone server may leave a record without lines.
has_lines() { grep -qs '^server\.' "$@"; }

# server_lines VOTER...: with the namespace, because clients elsewhere get these names from /zookeeper/config.
server_lines() {
    local number
    for number; do echo "server.$((number + 1))=$(voter "$number"):2888:3888;2181"; done
    for ((number = 0; number < OBSERVERS; number++)); do
        echo "server.$((number + 101))=$(observer $number):2888:3888:observer;2181"
    done
}

# announces HOST PORT: whether the pod listens there. A proxy that accepts every connection closes it again.
announces() {
    # shellcheck disable=SC2016  # the inner shell expands it
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && { read -rt 0.1 <&3; (($? > 128)); }' "$@" 2>/dev/null
}

# Sets `undeleted_announcer` to the process that must end when this pod is deleted.
announce_undeleted() {
    nc -dlk "$POD_NAME" $undeleted_port &>/dev/null &
    # shellcheck disable=SC2034  # for serve.sh
    undeleted_announcer=$!
}

is_new() { announces "$1" $new_port; }

mark_as_new() { touch $new_file; }

unmark_as_new() {
    if [[ -e $new_file ]]; then rm $new_file; fi
    stop_announcing_new
}

announce_if_new() {
    [[ -e $new_file ]] || return 0
    nc -dlk "$POD_NAME" $new_port &>/dev/null &
    new_announcer=$!
}

stop_announcing_new() {
    if [[ -n ${new_announcer:-} ]]; then kill "$new_announcer" 2>/dev/null; fi
    new_announcer=
}

# with_undeleted SIZE: prints the size, raised to include each voter whose pod runs and is not deleted. An upgrade may
# have changed the Service, and then failed to change the StatefulSet.
with_undeleted() {
    local other
    for other in $(recorded_voters | sort -rn); do
        if ((other >= $1)) && announces "$(voter "$other")" $undeleted_port; then echo $((other + 1)) && return; fi
    done
    echo "$1"
}

wanted_members_key() { echo "zabd.wantedMembersFile=$wanted_file"; }

# propose SIZE. Lines that are in force stay, so the leader knows that a later `zabctl members` is newer.
propose() {
    local lines
    # shellcheck disable=SC2046  # splits on purpose
    lines=$(server_lines $(seq 0 $(($1 - 1))))
    if [[ ! -e $wanted_file || $lines != "$(<$wanted_file)" ]]; then
        echo "$lines" >$wanted_file.new && mv $wanted_file.new $wanted_file
    fi
}

# Keeps the file up to date, for ever. In doubt there is none, and so no change.
write_wanted_members() {
    local size voters before=0 doubts=0 cache_seconds=0 grown=$SECONDS shrunk=$SECONDS asked opposite
    while sleep 1; do
        voters=$(recorded_voters | wc -l) asked=$SECONDS
        if ((voters > before)); then grown=$SECONDS; elif ((voters < before)); then shrunk=$SECONDS; fi
        before=$voters
        if ! read_size; then
            if ((++doubts == 60)); then log warning "cannot scale: DNS has no size for the Service $RELEASE-size"; fi
            rm -f $wanted_file
            continue
        fi
        if ((size < voters)); then size=$(with_undeleted "$size"); fi
        doubts=0 opposite=$((size < voters ? grown : shrunk))
        if ((size == voters || asked > opposite + cache_seconds + 1)); then propose "$size"; else rm -f $wanted_file; fi
    done
}

# Before the first start in a container. Two kinds of volumes hand down their voters until the member has joined again:
# copies of another release's, whose record names the original's hosts, and those that charts up to 0.4.0 have left.
prepare_members() {
    rm -f $wanted_file
    if [[ ! -d /data/zabd ]]; then
        rm -f $inherited
    elif has_lines $record && ! grep -qF ".$RELEASE-members.$POD_NAMESPACE.svc:" $record; then
        mv $record $inherited
    elif has_lines /data/zoo.cfg && ! grep -q wantedMembersFile /data/zoo.cfg; then
        grep '^server\.' /data/zoo.cfg >$inherited
    fi
}

forget_inherited_members() {
    if [[ -e $inherited ]] && has_lines $record && serves "$POD_NAME"; then rm $inherited; fi
}

has_joined() { has_lines $inherited $record; }

# The committed voters, as far as this member knows. None before it has joined.
recorded_voters() {
    local file=$record
    if [[ -s $inherited ]]; then file=$inherited; fi
    awk -F '[.=]' '/^$/ { exit } /^server\./ && !/:observer/ { print $2 - 1 }' $file 2>/dev/null | sort -n
}

votes() { ! is_observer && recorded_voters | grep -qx "$ORDINAL"; }

# Prints how many voters the ensemble has. Fails if it does not serve.
serving_size() {
    local host
    host=$(serving_voter) || return
    get "$host" 7000 /metrics | sed -n 's/^quorum_size //p' | grep -x '[1-9][0-9]*'
}

# The voters with which the server starts. If it is empty and finds no ensemble, they are all pods that exist or are
# wanted. It founds a new ensemble only when each of them has reported that it is empty too.
first_voters() {
    local count size
    if has_joined; then recorded_voters && return; fi
    if ! count=$(serving_size) || ((FIRST_ID + ORDINAL == 1 && count == 1)); then
        read_size || return
        count=$size
        while resolves "$(voter "$count")"; do ((++count)); done
    fi
    seq 0 $((count - 1))
}

# lines_with_own VOTERS: a pod that is not among them starts as an observer, and the leader gives it a vote.
lines_with_own() {
    # shellcheck disable=SC2086  # splits on purpose
    server_lines $1
    is_observer || grep -qx "$ORDINAL" <<<"$1" ||
        echo "server.$((ORDINAL + 1))=$(voter "$ORDINAL"):2888:3888:observer;2181"
}

# The lines of zoo.cfg about members. Fails without DNS.
first_lines() {
    local voters version
    voters=$(first_voters) || return
    if version=$(grep -sm 1 '^version=[^0]' $inherited); then
        # A copy keeps the version, or a reconfig in its log would bring the original's hosts back.
        lines_with_own "$voters" >"$inherited.${version#*=}"
        echo "dynamicConfigFile=$inherited.${version#*=}"
    else
        lines_with_own "$voters"
    fi
}
