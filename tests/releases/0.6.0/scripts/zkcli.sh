#!/usr/bin/env bash
# zabctl as zkCli.sh, with files from Windows, and with a job's helpers. The environment is that of curl.sh.
set -u

# --- a script that was written for ZooKeeper's shell
ln -s "$(command -v zabctl)" zkCli.sh
zk() { ./zkCli.sh -server "$ZABD_SERVER" "$@"; }
zk get /app 2>&1
echo "a missing node: $?"
{ zk create /app >>messages && zk create -s /app/n- x >>messages; } 2>&1
zk ls /app
zk delete /app 2>&1
echo "a node with children: $?"

# --- data in base64, and an import from Windows that changes only an ACL
zabctl set -b /app aGVsbG8=
printf '\xef\xbb\xbf{"path":"","acl":["world:anyone:ra"]}\r\n' | zabctl import /app --existing overwrite
zabctl export /app

# --- a job whose helper finishes after it, still under the lock
zabctl lock /jobs/report --kill-after 60s -- sh -c '(sleep 0.2; echo the helper is done) & exit 7' 2>>messages
echo "the job's exit code: $?"
