#!/bin/bash
# The image's entrypoint: writes zoo.cfg and myid from the environment unless they exist, and execs the command.
# Variables, defaults and files are those of ZooKeeper's official image; docs/containers.md lists them.
set -euo pipefail

readonly conf=${ZOO_CONF_DIR:-/conf} data=${ZOO_DATA_DIR:-/data} logs=${ZOO_LOG_DIR:-/logs}

# Tools need no configuration, and `zabd import` needs an empty directory.
if [[ ${1:-} == @(zabd|zabctl|zkCli.sh) ]]; then exec "$@"; fi

# A new container loses an anonymous /datalog, so the log stays with the data. The exception is data that exist
# already, and keep their log apart, as ZooKeeper's do.
has_separate_log() {
    if [[ -e $data/zabd/format ]]; then
        [[ $(<"$data/zabd/format") != *'holds state+log'* ]]
    else
        [[ -e /datalog/zabd || -e /datalog/version-2 || -e $data/version-2 ]]
    fi
}
if has_separate_log; then data_log=/datalog; else data_log=$data; fi
readonly data_log=${ZOO_DATA_LOG_DIR:-$data_log}

mkdir -p "$data" "$data_log" "$logs"
if [[ ${1:-} == zkServer.sh && $EUID == 0 ]]; then
    for directory in "$data" "$data_log" "$logs"; do
        find "$directory" ! -user zookeeper -exec chown -h zookeeper {} +
    done
    exec setpriv --reuid=zookeeper --regid=zookeeper --init-groups "$0" "$@"
fi

# Whether the user sets a key of zoo.cfg: in ZOO_CFG_EXTRA, or by one of the flags in `server_command`.
given() { [[ " ${ZOO_CFG_EXTRA:-}" =~ [[:space:]]$1= || $server_command =~ -Dzookeeper\.$1= ]]; }

# Members that have a secure port get a plaintext one only from their server lines, or from clientPort.
needs_client_port() {
    if [[ ${ZOO_SERVERS:-} == *\;* ]] || given clientPort; then return 1; fi
    given secureClientPort || return 0
    [[ ${ZOO_SERVERS:-} != *=* ]] && ! given '(dynamicConfigFile|server\.[0-9]+)'
}

# Prints the words of $1, one per line.
lines() {
    local -
    set -f
    # shellcheck disable=SC2086  # splits on purpose
    if [[ $1 == *[![:space:]]* ]]; then printf '%s\n' $1; fi
}

# Loopback is unreachable from outside the container, and any other address requires credentials.
admin_lines() {
    if [[ ${ZOO_ADMINSERVER_ENABLED-true} != true ]] || given 'admin\.serverAddress'; then return; fi
    echo "admin.serverAddress=0.0.0.0"
    if given 'zabd\.admin\.operatorToken(File)?'; then return; fi
    [[ -s $data/admin-token ]] || (umask 077 && od -An -N24 -tx1 /dev/urandom | tr -d ' \n' >"$data/admin-token")
    echo "zabd.admin.operatorTokenFile=$data/admin-token"
}

configuration() {
    cat <<END
dataDir=$data
dataLogDir=$data_log
tickTime=${ZOO_TICK_TIME:-2000}
initLimit=${ZOO_INIT_LIMIT:-5}
syncLimit=${ZOO_SYNC_LIMIT:-2}
maxClientCnxns=${ZOO_MAX_CLIENT_CNXNS:-60}
standaloneEnabled=${ZOO_STANDALONE_ENABLED:-true}
admin.enableServer=${ZOO_ADMINSERVER_ENABLED-true}
zabd.audit.file=$logs/audit.log
END
    admin_lines
    if needs_client_port; then echo "clientPort=2181"; fi
    lines "${ZOO_SERVERS:-}"
    if [[ -n ${ZOO_4LW_COMMANDS_WHITELIST:-} ]]; then echo "4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST"; fi
    lines "${ZOO_CFG_EXTRA:-}"
}

if [[ ! -f $conf/zoo.cfg ]]; then
    server_command=$(zkServer.sh print-cmd)
    # If /conf is read-only, each start writes the file to the data directory. zkServer.sh looks there too.
    [[ -w $conf ]] && directory=$conf || directory=$data
    (umask 077 && configuration >"$directory/zoo.cfg.new")
    mv -f "$directory/zoo.cfg.new" "$directory/zoo.cfg"
fi
[[ -f $data/myid ]] || echo "${ZOO_MY_ID:-1}" >"$data/myid"

exec "$@"
