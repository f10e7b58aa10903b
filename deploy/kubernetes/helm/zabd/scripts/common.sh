#!/bin/bash
# Prepended to each of the other scripts. They are part of the pods' manifests, so a pod keeps those of its revision.
# Kubernetes would replace two dollar signs by one.
#
# Variables: RELEASE, POD_NAME, POD_NAMESPACE, LOG_FORMAT.

# shellcheck disable=SC2034  # for the other scripts
readonly ORDINAL=${POD_NAME##*-}
# ".cluster.local.", or nothing. With it, a name that does not exist costs one query, and stays inside the cluster.
cluster_domain=$(sed -nE 's/^search.* svc(\.[^ ]*[^ .]).*/\1./p' /etc/resolv.conf)

# log LEVEL MESSAGE: prints a line in the server's log format.
log() {
    local text=${2//\\/\\\\}
    text=${text//\"/\\\"}
    if [[ $LOG_FORMAT == json ]]; then
        printf '{"time":"%s","level":"%s","message":"%s"}\n' "$(date -u +%FT%T.%3NZ)" "$1" "${text//[[:cntrl:]]/ }"
    else
        echo "$(date +%FT%T.%3N) $1 $2"
    fi
}

# Unlike a command in the foreground, `wait` ends at a signal.
pause() {
    sleep 1 &
    wait $!
}

# The name of the member with this ordinal.
voter() { echo "$RELEASE-$1.$RELEASE-members.$POD_NAMESPACE.svc"; }
observer() { echo "$RELEASE-observer-$1.$RELEASE-observers.$POD_NAMESPACE.svc"; }

# Whether a name that ends with .svc exists. Nothing is sent to it.
resolves() { { : >"/dev/udp/$1$cluster_domain/9"; } 2>/dev/null; }

# get HOST PORT PATH: prints the HTTP response with its headers.
get() {
    # shellcheck disable=SC2016  # the inner shell expands it
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 &&
        exec cat <&3' "$@" 2>/dev/null
}

# Whether the member on this host serves clients.
serves() { [[ $(get "$1" 8080 /readyz) == HTTP/1.?\ 200* ]]; }

# Whether it has had a leader since its start.
has_had_leader() { [[ $(get "$1" 7000 /metrics) == *$'\nzabd_elections_total '[1-9]* ]]; }

# Prints the name of another pod of the voters' StatefulSet that serves. Fails if there is none.
serving_voter() {
    local other host
    for other in {0..14}; do
        host=$(voter "$other")
        if [[ $host != "$POD_NAME".* ]] && resolves "$host" && serves "$host"; then echo "$host" && return; fi
    done
    return 1
}
