#!/usr/bin/env bash
# For session.sh: sets members, curl_options and the header authorization from ZABD_BUNDLE, ZABD_TOKEN and ZABD_URLS.
# shellcheck disable=SC2034
curl_options=(--silent --show-error --path-as-is --globoff)
authorization='Authorization:'      # curl sends no header without a value

refuse() { echo "${0##*/}: $1" >&2 && exit 2; }

# require_file FILE
require_file() { [[ -f $1 && -r $1 && -s $1 ]] || refuse "$1 is missing, empty or unreadable. Copy the whole bundle"; }

# read_setting KEY: sets value, from the bundle's settings.
read_setting() {
    value=$(tr -d '\r' < "$ZABD_BUNDLE/zabctl.conf" | sed -n "s/[[:blank:]]*\$//; s/^[[:blank:]]*$1 *= *//p" | tail -n 1)
    [[ $value ]] || refuse "$ZABD_BUNDLE/zabctl.conf lacks $1. Copy the bundle again"
}

# find_file KEY: sets value to the file that the key names.
find_file() {
    read_setting "$1"
    [[ $value == /* ]] || value=$ZABD_BUNDLE/$value
    require_file "$value"
}

use_bundle() {
    local value server servers urls=''
    [[ -d $ZABD_BUNDLE ]] || refuse "ZABD_BUNDLE=$ZABD_BUNDLE is not a directory. Name the one that zabd init has written"
    [[ ! -e $ZABD_BUNDLE/ensemble.conf ]] || refuse "$ZABD_BUNDLE belongs to the members. Name an application's directory"
    require_file "$ZABD_BUNDLE/zabctl.conf"
    read_setting server
    [[ $value != */* ]] || refuse "$ZABD_BUNDLE/zabctl.conf has a chroot, which HTTP does not know"
    IFS=', ' read -ra servers <<< "$value"
    for server in "${servers[@]}"; do urls+="https://${server%:*}:2282 "; done
    read -ra members <<< "${ZABD_URLS:-$urls}"
    for server in "${members[@]}"; do
        [[ $server == https://* ]] || refuse "with ZABD_BUNDLE, each of ZABD_URLS must begin with https://"
    done
    find_file tls-ca
    curl_options+=(--cacert "$value")
    find_file tls-cert
    curl_options+=(--cert "${value//:/\\:}")     # a plain colon would begin a password
}

use_token() {
    : "${ZABD_TOKEN:?must be the token of an application or an operator, unless ZABD_BUNDLE is set}"
    authorization="Authorization: Bearer ${ZABD_TOKEN%%[$'\r\n']*}"
    read -ra members <<< "${ZABD_URLS:-http://127.0.0.1:8080}"
}

if [[ ${ZABD_BUNDLE+set} ]]; then use_bundle; else use_token; fi
