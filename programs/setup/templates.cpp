#include "programs/setup/templates.hpp"

#include "base/host_port.hpp"
#include "base/properties.hpp"
#include "programs/setup/files.hpp"
#include "znode/acl_rules.hpp"

#include <fmt/format.h>

namespace zabd::setup {

std::string super_digest(const std::string& password) { return znode::digest_identity("super:" + password); }

std::string production_settings(const std::string& super_password) {
    return fmt::format(R"(# The configuration of a member, in ZooKeeper's format. All keys: docs/reference/keys.md
# After a change on a member: runuser -u zabd -- zabd --check /etc/zabd/zoo.cfg && systemctl restart zabd

dataDir={}
# An ensemble that has lost all its data does not serve an empty tree.
db.autocreate=false

# A tick in ms. Then the ticks for a member to sync to its leader, and to answer it.
tickTime=2000
initLimit=10
syncLimit=5

# mTLS for clients, and between members. There is no plaintext client port.
ssl.keyStore.location=/etc/zabd/server.pem
ssl.trustStore.location=/etc/zabd/ca.pem
sslQuorum=true
ssl.quorum.keyStore.location=/etc/zabd/server.pem
ssl.quorum.trustStore.location=/etc/zabd/ca.pem

# The super user bypasses all ACLs. The token grants the operator role on the HTTP endpoint, 127.0.0.1:8080.
DigestAuthenticationProvider.superDigest={}
zabd.admin.operatorTokenFile=/etc/zabd/operator-token

# To offer the admin UI to people with tokens of their own, over HTTPS on port 8080:
#admin.serverAddress=0.0.0.0
#admin.forceHttps=true

# HTTPS for the applications' certificates: a team sees its own locks, sessions and past there.
zabd.admin.teamPort=2282

# Hard quotas refuse writes, also while there is no tenant.
enforceQuota=true

# Continuous backups, and the credentials of a bucket.
zabd.archive.directory={}
zabd.archive.environmentFile=/etc/zabd/store.env

# audit.log in dataDir, and metrics for Prometheus on port 7000.
audit.enable=true
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider

# The members change without a restart. zabd init and zabd join write their server lines, and zabd.firstTenants.
reconfigEnabled=true
standaloneEnabled=false
)",
                       kDataDirectory, super_digest(super_password), kLocalArchive);
}

std::string empty_store_environment() {
    return "# The credentials of the archive's bucket, as NAME=value. The server reads them at each use.\n"
           "# S3 needs AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, and AWS_REGION or AWS_ENDPOINT_URL.\n";
}

std::string connection_string(const wire::EnsembleLines& members) {
    std::string text;
    for (const auto& [id, server] : members.servers)
        if (const auto endpoint = server.for_secure_clients())
            text += (text.empty() ? "" : ",") + host_port_text(endpoint->host, endpoint->port);
    return text;
}

std::string zabctl_for_login(const wire::EnsembleLines& members, const std::string& auth) {
    return fmt::format("server={}\ntls-ca=/etc/zabd/ca.pem\ntls-cert=/etc/zabd/server.pem\nauth={}\n",
                       connection_string(members), property_value(auth));
}

std::string zabctl_for_member(const wire::EnsembleLines& members, const std::string& super_password) {
    return "# zabctl as the super user, with this member's certificate. zabd join updates the list of servers.\n" +
           zabctl_for_login(members, "digest:super:" + super_password);
}

std::string zabctl_for_client(const wire::EnsembleLines& members, const std::string& name) {
    return fmt::format(
        "# The application {0}, whose tenant has the subtree /{0}. Try it: zabctl --config zabctl.conf ls /{0}\n"
        "# Other clients need the same three values. {3} has both the private key and the certificate.\n"
        "server={1}\n"
        "tls-ca={2}\n"
        "tls-cert={3}\n",
        name, connection_string(members), kCaFile, kClientKeyFile);
}

}  // namespace zabd::setup
