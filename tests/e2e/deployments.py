"""The shapes of the configurations that public operators, charts, Ansible roles and guides generate for ZooKeeper.

Each keeps the keys, variables and files that make it special; test_deployments.py starts them all. In any text, <name>
stands for something of the member that gets the text:

    <host>, <folder>                       its address, and the directory of its zoo.cfg
    <client>, <secure>, <quorum>, ...      its ports, see PORTS
    <keys.p12>, <trust.p12>, ...           the path of a store, see Stores in test_deployments.py
    <krb5.conf>, <keytab>                  the files of the realm, and of the principal zookeeper/localhost
"""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping

from certificates import PASSWORD
from realm import NAME as REALM
from secured import JAAS, digest_section

# On a machine of its own a member has these ports, and on loopback free ones.
PORTS = {"client": 2181, "secure": 2281, "quorum": 2888, "election": 3888, "observers": 2191, "admin": 8080,
         "metrics": 7000}
USER = "app"


@dataclasses.dataclass(frozen=True)
class Client:
    port: str = "client"
    tls: bool = False
    certificate: bool = False
    password: str = ""      # of USER, for DIGEST-MD5
    principal: str = ""     # for Kerberos


@dataclasses.dataclass(frozen=True)
class Shape:
    keys: Mapping[str, object]                  # of zoo.cfg, beside dataDir and the server lines
    members: tuple[int, ...] = (1, 2, 3)        # their numbers
    observers: tuple[int, ...] = ()             # those of the members that have no vote
    line: str = "<host>:<quorum>:<election>"    # of each member. Empty: there are no server lines
    own_host: str = ""                          # replaces <host> in a member's own line
    lines_in: str = "zoo.cfg"
    environment: Mapping[str, str] = dataclasses.field(default_factory=dict)
    files: Mapping[str, str] = dataclasses.field(default_factory=dict)      # beside zoo.cfg
    machines: bool = False                      # it listens on all addresses, so each member gets a network namespace

    client: Client = Client()                   # as the site's programs connect
    sasl_id: str = USER                         # the client's id, if it logs in
    requires_login: bool = False
    warning: str = ""                           # a regular expression that each member's log has


def flags(keys: Mapping[str, object]) -> str:
    return " ".join(f"-Dzookeeper.{key}={value}" for key, value in keys.items())


def stores(*prefixes: str, keys: str = "<keys.p12>", trust: str = "<trust.p12>", **parts: str) -> dict[str, str]:
    """A key store and a trust store under each prefix. `parts` replace the usual password."""
    return {f"{prefix}.{store}.{part}": value for prefix in prefixes
            for store, location in (("keyStore", keys), ("trustStore", trust))
            for part, value in {"location": location, **(parts or {"password": PASSWORD})}.items()}


def kerberos_section(name: str) -> str:
    return (f"{name} {{\n  com.sun.security.auth.module.Krb5LoginModule required\n  useKeyTab=true\n  storeKey=true\n"
            f'  useTicketCache=false\n  keyTab="<keytab>"\n  principal="zookeeper/localhost@{REALM}";\n}};\n')


TLS = Client("secure", tls=True)
MUTUAL_TLS = Client("secure", tls=True, certificate=True)
LOGIN = Client(password=PASSWORD)

TICKS = {"tickTime": 2000, "initLimit": 10, "syncLimit": 5}
USUAL: dict[str, object] = {**TICKS, "clientPort": "<client>"}
PURGE = {"autopurge.snapRetainCount": 3, "autopurge.purgeInterval": 1}
CHANGING = {"reconfigEnabled": "true", "standaloneEnabled": "false"}
DYNAMIC = {"dynamicConfigFile": "<folder>/zoo.cfg.dynamic"}
PROMETHEUS = {"metricsProvider.className": "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
              "metricsProvider.httpPort": "<metrics>"}

NETTY = {"serverCnxnFactory": "org.apache.zookeeper.server.NettyServerCnxnFactory"}
SECURE_PORT = {**NETTY, "secureClientPort": "<secure>"}
X509 = {"authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider"}

SASL_PROVIDER = "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
SASL = {"authProvider.1": SASL_PROVIDER}
MEMBERS_LOG_IN = {f"quorum.auth.{key}": "true" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl")}
SHORT_NAMES = {f"kerberos.remove{part}FromPrincipal": "true" for part in ("Host", "Realm")}
JAAS_FLAG = f"-D{JAAS}=<folder>/jaas.conf"
CLIENTS_SECTION = digest_section("Server", **{f"user_{USER}": PASSWORD})
MEMBERS_SECTIONS = (digest_section("QuorumServer", user_member="among-us") +
                    digest_section("QuorumLearner", username="member", password="among-us"))
KEYTAB = {"jaas.conf": kerberos_section("Server")}
MACHINES_REALM = {"KRB5_CONFIG": "<krb5.conf>"}     # in place of /etc/krb5.conf

# What several shapes of one product share.
PULSAR = {**USUAL, **PURGE, "admin.enableServer": "true", "admin.serverPort": "<admin>", "forceSync": "yes",
          "sslQuorum": "false", "portUnification": "false", **PROMETHEUS, "metricsProvider.exportJvmInfo": "true"}
STRIMZI = Shape(
    {**TICKS, **CHANGING, **SECURE_PORT, "sslQuorum": "true", "ssl.clientAuth": "need", "ssl.quorum.clientAuth": "need",
     **stores("ssl", "ssl.quorum", password=PASSWORD, type="PKCS12"), "4lw.commands.whitelist": "*"},
    line="<host>:<quorum>:<election>:participant;127.0.0.1:<client>",
    environment={"KAFKA_OPTS": "-Dzookeeper.skipACL=yes"}, machines=True, client=MUTUAL_TLS)
CONFLUENT = {**TICKS, **PURGE, "maxClientCnxns": 0, "admin.enableServer": "false"}
BITNAMI = {**USUAL, "maxCnxns": 0, "reconfigEnabled": "false", "4lw.commands.whitelist": "srvr, mntr"}
BITNAMI_TLS: dict[str, object] = {**BITNAMI, **SECURE_PORT, "sslQuorum": "true"}
CLICKHOUSE = {**USUAL, **PROMETHEUS, "initLimit": 300, "maxSessionTimeout": 60000000, "leaderServes": "yes",
              "standaloneEnabled": "false", "skipACL": "true", "4lw.commands.whitelist": "*"}
CLICKHOUSE_FILES = {"java.env": 'JVMFLAGS="-Xmx2G -XX:+AlwaysPreTouch -Djute.maxbuffer=8388608"\n'}
JUJU = Shape(
    {**TICKS, **CHANGING, **DYNAMIC, **MEMBERS_LOG_IN, **PROMETHEUS, "authProvider.sasl": SASL_PROVIDER,
     "enforce.auth.enabled": "true", "enforce.auth.schemes": "sasl", "sessionRequireClientSASLAuth": "true",
     "audit.enable": "true", "dataLogDir": "<folder>/log", "admin.serverAddress": "localhost"},
    line="<host>:<quorum>:<election>:participant;0.0.0.0:<client>", lines_in="zoo.cfg.dynamic",
    environment={"SERVER_JVMFLAGS": f"-Dzookeeper.requireClientAuthScheme=sasl -Dzookeeper.superUser=root {JAAS_FLAG}"},
    files={"jaas.conf": MEMBERS_SECTIONS + CLIENTS_SECTION}, machines=True, client=LOGIN, requires_login=True)
QUBERSHIP = {**TICKS, **DYNAMIC, "standaloneEnabled": "false", "reconfigEnabled": "false"}

SHAPES = {
    "kafka-as-shipped": Shape(
        {"clientPort": "<client>", "maxClientCnxns": 0, "admin.enableServer": "false"}, members=(1,), line=""),

    "pulsar": Shape({**PULSAR, "dataDir": "data"}),     # relative to the working directory

    "pulsar-chart-tls": Shape(
        {**PULSAR, **SECURE_PORT},
        environment={"PULSAR_EXTRA_OPTS": flags({
            "clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty", "client.secure": "true",
            **stores("ssl", "ssl.quorum", passwordPath="<folder>/password"), "ssl.hostnameVerification": "true"})},
        files={"password": PASSWORD + "\n"}, client=MUTUAL_TLS),

    "pulsar-chart-read-only": Shape(
        {**PULSAR, "localSessionsEnabled": "true", "localSessionsUpgradingEnabled": "true"},
        environment={"PULSAR_EXTRA_OPTS": "-Dreadonlymode.enabled=true"}),

    "bookkeeper": Shape(
        {**USUAL, **PURGE, "dataLogDir": "<folder>/log", "standaloneEnabled": "false", "electionAlg": 3,
         "forceSync": "yes", "admin.enableServer": "true", "admin.serverPort": "<admin>"}, members=(1,)),

    "nifi": Shape(
        {**TICKS, "dataDir": "./data", "autopurge.snapRetainCount": 30},
        line="<host>:<quorum>:<election>;<client>", machines=True),

    "wikimedia-large-numbers": Shape({**USUAL, **PURGE, "maxClientCnxns": 1024}, members=(1101, 1102, 1103)),

    "strimzi": dataclasses.replace(STRIMZI, own_host="0.0.0.0"),

    "strimzi-one-member": dataclasses.replace(STRIMZI, members=(1,)),

    "confluent-image": Shape(
        {**USUAL, "dataLogDir": "<folder>/log"},
        environment={"KAFKA_HEAP_OPTS": "-Xmx512M -Xms512M", "KAFKA_JMX_OPTS": "-Dcom.sun.management.jmxremote=true"}),

    "swarm-tick-of-an-hour": Shape({"clientPort": "<client>", "tickTime": 3600000}, members=(1,), line=""),

    "confluent-image-tls-digest": Shape(
        {**USUAL, **SECURE_PORT, **X509, "authProvider.sasl": SASL_PROVIDER, **stores("ssl"), "ssl.clientAuth": "none"},
        environment={"KAFKA_OPTS": f"{JAAS_FLAG} -Dzookeeper.sessionRequireClientSASLAuth=true"},
        files={"jaas.conf": CLIENTS_SECTION}, client=dataclasses.replace(TLS, password=PASSWORD), requires_login=True),

    "confluent-image-kerberos": Shape(
        USUAL, environment={"KAFKA_OPTS": f"{JAAS_FLAG} -Djava.security.krb5.conf=<krb5.conf> {flags(SASL)}"},
        files=KEYTAB, client=Client(principal="kafka/broker1"), sasl_id=f"kafka/broker1@{REALM}"),

    "confluent-ansible": Shape({**CONFLUENT, "clientPort": "<client>"}),

    "confluent-ansible-mutual-tls": Shape(
        {**CONFLUENT, **SECURE_PORT, **X509, "sslQuorum": "true", "ssl.clientAuth": "need",
         **stores("ssl", "ssl.quorum", keys="<keys-p12.jks>", trust="<trust-p12.jks>")}, client=MUTUAL_TLS),

    "confluent-ansible-members-digest": Shape(
        {**CONFLUENT, "clientPort": "<client>", **MEMBERS_LOG_IN, "quorum.cnxn.threads.size": 20},
        environment={"KAFKA_OPTS": JAAS_FLAG}, files={"jaas.conf": MEMBERS_SECTIONS}),

    # ZooKeeper has no key requireClientAuthScheme, so clients without a login get in there too.
    "bitnami-logins": Shape(
        {**BITNAMI, **SASL, "requireClientAuthScheme": "sasl"},
        files={"java.env": f'export JVMFLAGS="$JVMFLAGS -Xmx1024m {JAAS_FLAG}"\n',
               "jaas.conf": digest_section("Client", username=USER, password=PASSWORD) + CLIENTS_SECTION},
        client=LOGIN, warning="warning .*requireClientAuthScheme"),

    "bitnami-tls": Shape(
        {**BITNAMI_TLS, **stores("ssl", "ssl.quorum", keys="<keytool-keys.jks>", trust="<keytool-trust.jks>")},
        client=MUTUAL_TLS),

    "bitnami-tls-java-8": Shape(
        {**BITNAMI_TLS, **stores("ssl", "ssl.quorum", keys="<keytool8-keys.jks>", trust="<keytool8-trust.jks>")},
        client=MUTUAL_TLS),

    "pravega-first-member": Shape(
        {**TICKS, **CHANGING, **DYNAMIC, **PROMETHEUS, "skipACL": "yes", "quorumListenOnAllIPs": "false",
         "commitLogCount": 500, "snapSizeLimitInKb": 4194304, "admin.serverPort": "<admin>"},
        members=(1,), line="<host>:<quorum>:<election>:participant;<client>", lines_in="zoo.cfg.dynamic",
        machines=True),

    "stackable-unified-port": Shape(
        {**USUAL, **NETTY, **X509, "client.portUnification": "true", "sslQuorum": "true", "ssl.clientAuth": "need",
         **stores("ssl", "ssl.quorum", keys="<keys-no-password.p12>", trust="<trust-no-password.p12>", password="")},
        line=r"<host>\:<quorum>\:<election>;<client>", machines=True, client=Client(tls=True, certificate=True)),

    "clickhouse": Shape(
        {**CLICKHOUSE, "group.1": "1:2:3", "weight.1": 10, "weight.2": 1, "weight.3": 1}, files=CLICKHOUSE_FILES,
        warning="warning .*skipACL"),

    "clickhouse-one-member": Shape({**CLICKHOUSE, "group.1": 1, "weight.1": 10}, members=(1,), files=CLICKHOUSE_FILES),

    "juju-sasl": JUJU,

    "juju-tls": dataclasses.replace(
        JUJU, client=dataclasses.replace(TLS, password=PASSWORD),
        keys={**JUJU.keys, **SECURE_PORT, "sslQuorum": "true", "ssl.clientAuth": "none", "client.certReload": "true",
              "ssl.quorum.clientAuth": "none", "ssl.keyStore.type": "PKCS12", "ssl.trustStore.type": "JKS",
              **stores("ssl", "ssl.quorum", keys="<keys-repeated.p12>", trust="<trust-p12.jks>")}),

    "puppet-sasl": Shape(
        {**USUAL, **SASL, "jaasLoginRenew": 3600000},
        files={"environment": 'NAME=zookeeper\nZOOCFGDIR=<folder>\nZOOCFG="$ZOOCFGDIR/zoo.cfg"\n'
                              f'JAVA_OPTS="-Xmx1g -D{JAAS}=${{ZOOCFGDIR}}/jaas.conf"\n',
               "jaas.conf": CLIENTS_SECTION},
        client=LOGIN),

    "puppet-tls-pem": Shape(
        {**USUAL, **SECURE_PORT, "sslQuorum": "true", "ssl.clientAuth": "none", "ssl.protocol": "TLSv1.2",
         **stores("ssl", "ssl.quorum", keys="<keys.pem>", trust="<trust.pem>", type="PEM")}, client=TLS),

    "ansible-admin-on-all-addresses": Shape(
        {**USUAL, "admin.enableServer": "true", "admin.serverAddress": "0.0.0.0", "admin.serverPort": "<admin>",
         "admin.commandURL": "/commands"}, machines=True),

    "amq-streams-logins": Shape(
        {**USUAL, **SASL, **MEMBERS_LOG_IN, "quorum.auth.learner.loginContext": "QuorumLearner",
         "quorum.auth.server.loginContext": "QuorumServer", "requireClientAuthScheme": "sasl"},
        environment={"KAFKA_OPTS": JAAS_FLAG}, files={"jaas.conf": CLIENTS_SECTION + MEMBERS_SECTIONS}, client=LOGIN),

    "ansible-members-tls-unused-port": Shape(
        {**USUAL, **SECURE_PORT, "sslQuorum": "true", **stores("ssl.quorum")}, warning="warning .*secureClientPort"),

    "kubeblocks-unused-port": Shape(
        {**USUAL, **SECURE_PORT, "audit.enable": "true"}, members=(0, 1, 2),
        line="<host>:<quorum>:<election>:participant", warning="warning .*secureClientPort"),

    "qubership": Shape(
        {**QUBERSHIP, "authProvider.1": "", "requireClientAuthScheme": "", **dict.fromkeys(MEMBERS_LOG_IN, "false")},
        line="<host>:<quorum>:<election>:participant;<client>", lines_in="zoo.cfg.dynamic", machines=True),

    # Its lines end with a semicolon, and its JAAS file has quotes around the keys.
    "qubership-tls-sasl": Shape(
        {**QUBERSHIP, **SECURE_PORT, **SASL, **X509, **MEMBERS_LOG_IN, "sslQuorum": "true",
         "ssl.quorum.hostnameVerification": "false",
         **stores("ssl", "ssl.quorum", keys="<keys-p12.jks>", trust="<trust-p12.jks>")},
        line="<host>:<quorum>:<election>:participant;", lines_in="zoo.cfg.dynamic",
        environment={"SERVER_JVMFLAGS": f"-Dzookeeper.allowSaslFailedClients=false {JAAS_FLAG}"},
        files={"jaas.conf": digest_section("Server", **{f'"user_{USER}"': PASSWORD}) + MEMBERS_SECTIONS},
        client=dataclasses.replace(MUTUAL_TLS, password=PASSWORD)),

    "ambari-kerberos-short-names": Shape(
        {**USUAL, **SASL, **SHORT_NAMES, "jaasLoginRenew": 3600000}, environment=MACHINES_REALM,
        files={**KEYTAB, "zookeeper-env.sh": "export JAVA=$JAVA_HOME/bin/java\nexport SERVER_JVMFLAGS=-Xmx1024m\n"
                                             f'export SERVER_JVMFLAGS="$SERVER_JVMFLAGS\n    {JAAS_FLAG}"\n'},
        client=Client(principal="hbase/region1"), sasl_id="hbase"),

    "cloudera-members-kerberos": Shape(
        {**USUAL, **SASL, **SHORT_NAMES, **MEMBERS_LOG_IN, "quorum.auth.kerberos.servicePrincipal": "zookeeper/_HOST"},
        line="localhost:<quorum>:<election>", environment=MACHINES_REALM,
        files={"java.env": f'export JVMFLAGS="{JAAS_FLAG}"\n',
               "jaas.conf": "".join(map(kerberos_section, ("Server", "QuorumServer", "QuorumLearner")))},
        client=Client(principal="hbase/region1"), sasl_id="hbase"),

    # Without the first rule the id would be nn.
    "ryba-rules-in-a-variable": Shape(
        {**USUAL, **SASL, **SHORT_NAMES}, environment=MACHINES_REALM,
        files={**KEYTAB, "zookeeper-env.sh":
               r'export RULES="RULE:[2:\$1](nn)s/.*/hdfs/RULE:[1:\$1]RULE:[2:\$1]"' "\n"
               f'export SERVER_JVMFLAGS="{JAAS_FLAG} -Dzookeeper.security.auth_to_local=$RULES"\n'},
        client=Client(principal="nn/master1"), sasl_id="hdfs"),

    "ansible-tls-flags-in-a-variable": Shape(
        {**USUAL, "secureClientPort": "<secure>"},
        files={"zookeeper-env.sh": f'TLS_FLAGS="{flags(NETTY)}"\nTLS_FLAGS="$TLS_FLAGS {flags(stores("ssl"))}"\n'
                                   'export SERVER_JVMFLAGS="-Xmx512m ${TLS_FLAGS}"\n'},
        client=MUTUAL_TLS),

    "several-addresses": Shape(
        {**USUAL, "multiAddress.enabled": "true"}, line="<host>:<quorum>:<election>|127.0.0.2:<quorum>:<election>"),

    "observer-masters": Shape(
        {**USUAL, "observerMasterPort": "<observers>"}, members=(1, 2, 3, 4), observers=(4,), machines=True),
}
