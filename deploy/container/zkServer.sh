#!/bin/bash
# Stands in for ZooKeeper's script of this name in the image:
#
#   zkServer.sh start-foreground [FILE]     execs the server
#   zkServer.sh status [FILE]               prints its role; fails if it does not serve
#   zkServer.sh print-cmd [FILE] | version
#
# FILE is a path, or a name in the configuration directory. `--config DIRECTORY` may come first.
set -euo pipefail

export ZOOCFGDIR=${ZOOCFGDIR:-${ZOO_CONF_DIR:-/conf}}
if [[ ${1:-} == --config ]]; then
    ZOOCFGDIR=${2:?--config needs a directory}
    shift 2
fi

# Runs one of the user's scripts in this shell, if it exists.
source_script() {
    local -
    [[ -e $1 ]] || return 0
    "$BASH" -n "$1" || exit 2
    # shellcheck disable=SC2064  # the script may change the arguments
    trap "echo ${1@Q}': has ended the shell, so the server does not start' >&2; exit 2" EXIT
    set +euo pipefail
    # shellcheck disable=SC1090  # the user's
    . "$1" start-foreground >&2
    trap - EXIT
}

# As ZooKeeper's script does. These scripts apply wherever zoo.cfg is.
java_opts_of_container=${JAVA_OPTS:-}
unset JAVA_OPTS
source_script "$ZOOCFGDIR/zookeeper-env.sh"
[[ ${ZOOCFG:=zoo.cfg} == */* ]] || ZOOCFG=$ZOOCFGDIR/$ZOOCFG
source_script "$ZOOCFGDIR/java.env"
directory=$ZOOCFGDIR action=${1:-} given_file=${2:-}
flags=("SERVER_JVMFLAGS=${SERVER_JVMFLAGS:-}" "JVMFLAGS=${JVMFLAGS:-} ${JAVA_OPTS:-}" ZABD_SCRIPTS_ARE_SOURCED=true)
for name in KAFKA_{,HEAP_,JVM_PERFORMANCE_,JMX_}OPTS EXTRA_ARGS PULSAR_EXTRA_OPTS {JAVA_TOOL,JDK_JAVA,_JAVA}_OPTIONS; do
    if [[ -v $name ]]; then flags+=("$name=${!name}"); fi
done

file=${given_file:-${ZOOCFG:-zoo.cfg}}
[[ $file == */* ]] || file=$directory/$file
# The entrypoint writes it there if it cannot write to the configuration directory.
[[ -f $file || -n $given_file ]] || file=${ZOO_DATA_DIR:-/data}/zoo.cfg

# settings_in VARIABLE TEXT: prints each NAME=VALUE of the text that zoo.cfg lacks, after the variable's name. A
# reconfiguration moves lines out of the file, and keeps the original as .bak.
settings_in() {
    local word words
    read -rd '' -a words <<<"$2" || true
    for word in "${words[@]}"; do
        if [[ $word == *=* ]] && ! grep -qsxFe "$word" "$file" "$file.bak"; then printf '%s %s ' "$1" "$word"; fi
    done
}

# What the environment says in vain: variables that nothing reads, and those that an existing zoo.cfg overrules. The
# server knows which of these settings control access, and does not start without them.
unread_settings() {
    local name
    [[ -f $file ]] || return 0
    settings_in JAVA_OPTS "$java_opts_of_container"
    for name in $(compgen -e); do
        if [[ " ${flags[*]}" == *" $name="* ]]; then continue; fi
        case ${name^^} in
        JAVA_OPTS | CLIENT_JVMFLAGS | ZABD_UNREAD_SETTINGS) ;;
        ZOO_ADMINSERVER_ENABLED) [[ ${!name} == true ]] || settings_in "$name" "admin.enableServer=${!name}" ;;
        ZOO_4LW_COMMANDS_WHITELIST) ;;      # it only allows
        *CFG* | *CONF* | *EXTRA* | *FLAG* | *OPT*) settings_in "$name" "${!name}" ;;&
        # Kubernetes describes each Service in variables such as ZK_SECURE_PORT=tcp://...
        ZOO* | ZK_* | ZABD_*) [[ ${!name} == tcp://* ]] || settings_in "$name" "$name=${!name}" ;;
        esac
    done
}

# Prints the level of the root logger in ZooKeeper's logging configuration, or nothing.
configured_level() {
    { sed -znE 's/<!--([^-]|-[^-])*-->//g; s/.*<root[[:space:]]+level="([A-Za-z]+)".*/\1/p' "$directory/logback.xml" ||
        sed -nE 's/^(zookeeper\.root\.logger|log4j\.rootLogger)[[:space:]]*=[[:space:]]*([A-Za-z]+).*/\2/p' \
            "$directory/log4j.properties"; } 2>/dev/null | tail -n 1 || true
}

# ZooKeeper's log level names: ZOO_LOG_LEVEL=WARN or ZOO_LOG4J_PROP=WARN,CONSOLE.
level=${ZOO_LOG_LEVEL:-${ZOO_LOG4J_PROP:-$(configured_level)}}
level=${level^^}
case ${level%%,*} in
TRACE | DEBUG) level=debug ;;
WARN) level=warn ;;
ERROR | FATAL) level=error ;;
OFF) level=off ;;
*) level=info ;;
esac
ZABD_UNREAD_SETTINGS=$(unread_settings)
export ZABD_UNREAD_SETTINGS     # no argument, because it may hold secrets
command=(env "${flags[@]}" zabd --log-level "$level" "$file")

case $action in
start-foreground) exec "${command[@]}" ;;
status)
    if ! "${command[@]}" --status; then
        echo "Error contacting service. It is probably not running." >&2
        exit 1
    fi
    ;;
print-cmd) echo "ZABD_UNREAD_SETTINGS=${ZABD_UNREAD_SETTINGS@Q} ${command[*]@Q}" ;;
version) exec zabd --version ;;
start | stop | restart)
    echo "$0: the server is the container's process: start and stop the container" >&2
    exit 1
    ;;
*)
    echo "usage: $0 [--config DIRECTORY] {start-foreground|status|print-cmd|version} [FILE]" >&2
    exit 1
    ;;
esac
