#!/bin/bash
# Reads how many voters the release wants.
#
# `replicas` is not part of the pods' manifests, so scaling restarts nobody. The Service RELEASE-size publishes it as
# an alias for N.voters.invalid. Unlike a mounted ConfigMap, DNS is still updated in a pod that is terminating, and it
# needs no access to the API. The resolver hides an alias that has no address, so drill asks for it.

# A member that cannot read the size could leave with a vote that the others need.
if ! drill -v &>/dev/null; then
    log error "the image has no drill, which this chart needs: set image.tag to 0.7.0 or later"
    exit 1
fi

# Sets `published` to the size, which is 0 in a pause. Raises `cache_seconds` to the answer's TTL. Fails if the Service
# does not exist, or DNS does not answer.
read_published_size() {
    local key server response name=$RELEASE-size.$POD_NAMESPACE.svc${cluster_domain:-.cluster.local.}
    local alias='\s([0-9]+)\sIN\sCNAME\s([0-9]{1,2})\.voters\.invalid\.'
    while read -r key server _; do
        [[ $key == nameserver ]] || continue
        # drill alone would wait 15 s for each server. It succeeds at any response, also at an error.
        response=$(timeout 2 drill "$name" "@$server" CNAME 2>/dev/null) || continue
        if [[ $response == *'rcode: NXDOMAIN'* ]]; then return 1; fi
        [[ $response == *'rcode: NOERROR'* && $response =~ $'\n'"$name"$alias ]] || continue
        published=${BASH_REMATCH[2]}
        cache_seconds=$((BASH_REMATCH[1] > cache_seconds ? BASH_REMATCH[1] : cache_seconds))
        return 0
    done </etc/resolv.conf
    return 1
}

# Sets `size`. Fails if it is unknown, or the release is paused.
read_size() { read_published_size && size=$published && [[ $size =~ ^[1-9][0-9]?$ ]]; }
