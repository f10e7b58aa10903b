#!/usr/bin/env bash
# Registers an address as an ephemeral child of a node, for as long as a command runs. If the registration may be lost,
# stops the command and ends with 75.
#
#     examples/http/service.sh /services/thumbnails 10.0.0.7:8080 ./serve.sh
set -euo pipefail
# shellcheck source=examples/http/session.sh
source "$(dirname "${BASH_SOURCE[0]}")/session.sh"

[[ $# -ge 3 && $1 == /* ]] || usage '/PATH ADDRESS'
open_session
granted=$(url_encoded "${1#/}")/$(field id)     # each renewal checks that the node is still there
request 10 PUT "raw/$granted?ephemeral=true&parents=true" "$2" || fail "not registered"
while_session_lives "${@:3}"
