"""A secured ensemble without `zabd init` and `zabd join`."""

from production import ARCHIVE, CONFIGURATION, DATA, FIRST, Site, host

SETTINGS = f"""dataDir={DATA}
tickTime=2000
initLimit=10
syncLimit=5
reconfigEnabled=true
standaloneEnabled=false
db.autocreate=false
secureClientPort=2281
ssl.keyStore.location=/etc/zabd/server.pem
ssl.trustStore.location=/etc/zabd/ca.pem
sslQuorum=true
ssl.quorum.keyStore.location=/etc/zabd/server.pem
ssl.quorum.trustStore.location=/etc/zabd/ca.pem
DigestAuthenticationProvider.superDigest=ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=
zabd.admin.operatorTokenFile=/etc/zabd/operator-token
zabd.archive.directory={ARCHIVE}
audit.enable=true
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
"""
ZABCTL = f"""server={",".join(f"{host(number)}:2281" for number in FIRST)}
tls-ca=/etc/zabd/ca.pem
tls-cert=/etc/zabd/server.pem
auth=digest:ann:secret
"""
DROP_IN = "[Unit]\nWants=mnt-archive.mount\nAfter=mnt-archive.mount\n[Service]\nReadWritePaths=-/mnt/archive\n"
INSTALL = f"""useradd --system --uid 281 --user-group --home-dir {DATA} --shell /usr/sbin/nologin zabd
apt-get install ./zabd_*.deb
systemctl stop zabd
mv {DATA}/zabd /var/tmp/zabd-standalone
install --owner=zabd --mode=0600 server.pem ca.pem operator-token /etc/zabd
install --directory --owner=zabd --mode=0700 {ARCHIVE}
"""
START = f"""systemctl daemon-reload
touch {DATA}/initialize
runuser -u zabd -- zabd --check {CONFIGURATION}
systemctl start zabd
"""
CLOSE_ACLS = """for node in / /zookeeper /zookeeper/quota; do zabctl setAcl $node world:anyone:r; done
zabctl create /app '' x509:CN=app:cdrwa
"""


def set_up(site: Site) -> None:
    site.type(f"zabd certificates . app {' '.join(map(host, FIRST))}; openssl rand -hex 16 >operator-token")
    lines = "".join(f"server.{number}={host(number)}:2888:3888;;2281\n" for number in FIRST)
    for member in site.members:
        member.give("server.pem", site.home / f"{host(member.number)}.pem")
        for name in ("ca.pem", "app.pem", "operator-token", site.download.name):
            member.give(name, site.home / name)
        member.type(f"{INSTALL}echo {member.number} >{DATA}/myid")
        member.file(CONFIGURATION).write_text(SETTINGS + lines)
        member.machine.tree.write("etc/systemd/system/zabd.service.d/archive.conf", DROP_IN)
        member.machine.tree.write("root/.config/zabctl.conf", ZABCTL)
    site.each(START)
    site.await_all()
    site[1].type(CLOSE_ACLS)
