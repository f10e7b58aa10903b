#!/usr/bin/env bash
# Runs three members with mTLS and Kerberos on this machine, writes a node as the user ann, and stops them again. The
# configuration files and logs stay in DIRECTORY, which must be new. A COMMAND runs as ann before the members stop.
#
#     examples/kerberos.sh secure zabctl status
#
# It needs zabd and zabctl in PATH, and Debian's krb5-kdc, krb5-admin-server and krb5-user.
set -euo pipefail
if (($# < 1)) || [[ $1 == -* ]]; then
    echo "usage: examples/kerberos.sh DIRECTORY [COMMAND...]" >&2
    exit 2
fi

mkdir -m 700 "$1"
zabd certificates "$1" localhost ann
cd "$1"
trap 'cat ./*.pid | xargs -r kill; wait' EXIT

# A realm with one principal for the members, and one for the user.
export KRB5_CONFIG=$PWD/krb5.conf KRB5_KDC_PROFILE=$PWD/krb5.conf KRB5CCNAME=$PWD/tickets PATH=$PATH:/usr/sbin
cat >krb5.conf <<END
[libdefaults]
default_realm = EXAMPLE.TEST
dns_lookup_kdc = false
[realms]
EXAMPLE.TEST = {
    kdc = 127.0.0.1:8888
    kdc_listen = 127.0.0.1:8888
    kdc_tcp_listen = 127.0.0.1:8888
    database_name = $PWD/principals
    key_stash_file = $PWD/stash
}
END
kdb5_util create -s -P only-a-trial
for name in zookeeper/localhost ann; do
    kadmin.local addprinc -randkey "$name"
    kadmin.local ktadd -k "${name%/*}.keytab" "$name"
done
krb5kdc -P "$PWD/kdc.pid"

# The members. On real machines, each has the certificate and the principal of its own host.
for section in Server QuorumServer QuorumLearner; do
    echo "$section { com.sun.security.auth.module.Krb5LoginModule required"
    echo "    useKeyTab=true keyTab=\"$PWD/zookeeper.keytab\" principal=\"zookeeper/localhost\"; };"
done >jaas.conf
for n in 1 2 3; do
    mkdir $n
    echo $n >$n/myid
    cat >$n/zoo.cfg <<END
dataDir=$PWD/$n
initLimit=10
syncLimit=5
server.1=localhost:2881:3881
server.2=localhost:2882:3882
server.3=localhost:2883:3883
admin.serverPort=808$n
secureClientPort=228$n
secureClientPortAddress=localhost
ssl.keyStore.location=$PWD/localhost.pem
ssl.trustStore.location=$PWD/ca.pem
sslQuorum=true
ssl.quorum.keyStore.location=$PWD/localhost.pem
ssl.quorum.trustStore.location=$PWD/ca.pem
java.security.auth.login.config=$PWD/jaas.conf
sessionRequireClientSASLAuth=true
quorum.auth.enableSasl=true
quorum.auth.learnerRequireSasl=true
quorum.auth.serverRequireSasl=true
quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST
END
    zabd $n/zoo.cfg >$n/log 2>&1 &
    echo $! >$n.pid
done

# The user.
kinit -k -t ann.keytab ann
export ZABCTL_CONFIG=$PWD/zabctl.conf
cat >zabctl.conf <<END
server=localhost:2281,localhost:2282,localhost:2283
tls-ca=$PWD/ca.pem
tls-cert=$PWD/ann.pem
kerberos=true
END
zabctl whoami
zabctl create /ann 'only for ann' sasl:ann@EXAMPLE.TEST:cdrwa
zabctl get /ann
"${@:2}"
