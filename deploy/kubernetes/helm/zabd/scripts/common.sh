#!/bin/bash
# Prepended to each of the other scripts. They are part of the pods' manifests, so a pod keeps those of its revision,
# and they need nothing that the image of 0.2.0 lacks. Kubernetes would replace two dollar signs by one.
#
# Variables: RELEASE, POD_NAME, POD_NAMESPACE, VOTERS (how many this pod knows), LOG_FORMAT.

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

# The name of the voter with this ordinal.
voter() { echo "$RELEASE-$1.$RELEASE-members.$POD_NAMESPACE.svc"; }

# get HOST PORT PATH: prints the HTTP response with its headers.
get() {
    # shellcheck disable=SC2016  # the inner shell expands it
    timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET $2 HTTP/1.0\r\nHost: localhost\r\n\r\n" >&3 &&
        exec cat <&3' "$@" 2>/dev/null
}

# Whether the member on this host serves clients.
serves() { [[ $(get "$1" 8080 /readyz) == HTTP/1.?\ 200* ]]; }

# How many of $1 voters must serve while one restarts: a quorum, or all others if they are too few for one.
needed_of() { echo $(($1 > 2 ? $1 / 2 + 1 : $1 - 1)); }
