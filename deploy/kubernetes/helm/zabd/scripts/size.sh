#!/bin/bash
# Reads how many voters the release wants.
#
# `replicas` is not part of the pods' manifests, so scaling restarts nobody. The Service RELEASE-size publishes it as
# an alias for N.voters.invalid. Unlike a mounted ConfigMap, DNS is still updated in a pod that is terminating, and it
# needs no access to the API.

# query_alias SERVER NAME: prints the response to a CNAME query (RFC 1035, 4.1), each byte as a space and two hex
# digits. The image has no DNS tool, and the resolver hides an alias that has no address.
query_alias() {
    local label query
    printf -v query '\\x%02x' $((RANDOM % 256)) $((RANDOM % 256)) 1 0 0 1 0 0 0 0 0 0
    for label in ${2//./ }; do printf -v query '%s\\x%02x%s' "$query" ${#label} "$label"; done
    {
        # printf alone would end the datagram at a byte that is a newline.
        printf %b "$query\x00\x00\x05\x00\x01" | dd bs=512 iflag=fullblock >&3
        timeout 2 dd bs=512 count=1 <&3 | od -An -v -tx1 -w512
    } 3<>"/dev/udp/$1/53"
} 2>/dev/null

# Sets `published` to the size, which is 0 in a pause, or to nothing if the Service does not exist. Raises
# `cache_seconds` to the answer's TTL. Fails if DNS does not answer.
read_published_size() {
    local key server response ttl
    # Type, class, TTL, two lengths, one or two digits, and the label "voters".
    local found=' 00 05 00 01 (.. .. .. ..) .. .. 0[12] 3(.)( 3(.))? 06 76 6f 74 65 72 73' no_such_name='^( ..){3} .3'
    published=
    while read -r key server _; do
        [[ $key == nameserver ]] || continue
        response=$(query_alias "$server" "$RELEASE-size.$POD_NAMESPACE.svc${cluster_domain:-.cluster.local}")
        if [[ $response =~ $no_such_name ]]; then return 0; fi
        [[ $response =~ $found ]] || continue
        published=${BASH_REMATCH[2]}${BASH_REMATCH[4]} ttl=$((16#${BASH_REMATCH[1]// /}))
        cache_seconds=$((ttl > cache_seconds ? ttl : cache_seconds))
        return 0
    done </etc/resolv.conf
    return 1
}

# Sets `size`. Fails if it is unknown, or the release is paused.
read_size() { read_published_size && size=$published && [[ $size =~ ^[1-9][0-9]?$ ]]; }
