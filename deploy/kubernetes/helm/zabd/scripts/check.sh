#!/bin/bash
# Runs before an upgrade changes anything, with the new image, configuration and secrets. If it fails, so does the
# upgrade.
#
# Variables: VOTERS, the value of `replicas`. UNSEEN, a regular expression for the directories whose files only the
#            members have.

trap 'exit 1' TERM

if [[ "$ZOO_CFG_EXTRA ${JVMFLAGS:-} ${SERVER_JVMFLAGS:-}" =~ =($UNSEEN) ]]; then
    log warning "the configuration is not checked: it names files on the members' volumes"
else
    # shellcheck disable=SC2046  # splits on purpose
    start=$(ZOO_SERVERS=$(server_lines $(seq 0 $((VOTERS - 1)))) /docker-entrypoint.sh zkServer.sh print-cmd) &&
        eval "$start --check"
fi
