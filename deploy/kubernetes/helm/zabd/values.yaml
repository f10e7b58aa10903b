# Number of voting members: usually 3 or 5, at most 15. `helm upgrade` can change it to any other.
replicas: 3

# Stops all members, and keeps their volumes and membership. Resume with the same `replicas`.
paused: false

# Number of observers: additional members that serve clients but do not vote. Their ids begin at 101, and they have
# the voters' resources, storage and secrets. A change restarts the voters one by one.
observers: 0

# The pause after each member in a rolling update. DNS may return the member's old address for half a minute, and the
# next member needs the new one when it starts.
minReadySeconds: 30

image:
  repository: zabd
  # 0.7.0 or later. Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent

# Keys of zoo.cfg, such as `maxClientCnxns: 200`. Values are taken literally, except that a space must be written as
# \u0020. The chart sets reconfigEnabled and standaloneEnabled itself.
config: {}

# The server's log: text, or json for one JSON object per line.
logFormat: text

# Each member keeps its data on its own persistent volume.
storage:
  size: 10Gi
  # Default: the cluster's default storage class. Network file systems are refused.
  className: ""
  # If set, the transaction log gets its own volume of this size. On a separate device, that makes writes faster.
  logSize: ""

# The whole tree is in memory. For sizing, see docs/limits.md#memory-and-heap-size.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# TLS for clients, on port 2281, and between members.
tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager creates it.
  secretName: ""
  # Whether port 2181 stays open to other pods, as while clients move to TLS.
  allowPlaintext: false
  # Mutual TLS (mTLS). Whether clients must present a certificate signed by ca.crt: need, want or none.
  clientAuth: need
  # Between members: none, accept, prefer or require. Change a running ensemble by one step at a time.
  members: none

# SASL authentication, with passwords or Kerberos.
sasl:
  # A secret with ZooKeeper's JAAS file as jaas.conf. All its files are mounted in /sasl.
  secretName: ""
  # Whether clients must authenticate.
  required: false
  # Between members: none, accept, prefer or require. Change a running ensemble by one step at a time.
  members: none

# Backups for point-in-time recovery. Each voter archives all transactions to each of these that is set.
archive:
  # s3://bucket/prefix, or another address of zabd.archive.store.
  bucket: ""
  # A volume that all voters can mount, as in a pod's `volumes`: {persistentVolumeClaim: {claimName: zabd-archive}}.
  # A claim needs ReadWriteMany, and the pods' user must be able to write to it.
  volume: {}
  # A shell command for each finished file, %p.
  command: ""
  # A secret whose keys become environment variables for the bucket and the command, such as AWS_ACCESS_KEY_ID.
  # A cloud identity needs no keys: name its service account in pod.serviceAccountName.
  secretName: ""

# Fills the empty volumes of a new installation from an archive or a backup.
restore:
  # One of: the bucket or the volume that has the files, as in `archive`,
  bucket: ""
  volume: {}
  # or a shell command that fetches them into its current directory.
  command: ""
  # As archive.secretName.
  secretName: ""
  # The recovery target: a time in UTC (2026-11-23T14:55Z) or a zxid ("0x200000007"). Default: the newest state.
  at: ""
  zxid: ""
  # The cluster ID to restore, if the archive has several.
  history: ""
  # Set to true once the members serve. Scaling up and pausing need it.
  done: false

# The Service for clients. Inside the cluster, the members' DNS names work too.
service:
  type: ClusterIP
  annotations: {}

# For alert rules and their remedies, see docs/monitoring.md#alerts.
metrics:
  # For the Prometheus operator. Without it, Prometheus finds the pods by their annotations.
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}

# Lets only members reach the quorum and election ports, which have no authentication by default.
networkPolicy:
  enabled: true
  # Who may connect to port 2181, if it is open: a list as in a NetworkPolicy's `from`. Empty: everybody.
  clientsFrom: []

# For the members' pods. The labels by which the chart selects them cannot be changed.
podLabels: {}
podAnnotations: {}

# Lists as in a pod's manifest. The variables and mounts are for the server's container. In a variable's value, $(NAME)
# refers to an earlier variable, and $$ stays as it is. Names that the chart uses itself, such as ZOO_CFG_EXTRA and the
# volume data, are refused.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
initContainers: []
sidecars: []

# Replaces the default: user and fsGroup 1000, or on OpenShift the ids that it assigns.
podSecurityContext: {}
# Replaces the default of the chart's own containers: a read-only root file system and no capabilities.
securityContext: {}

# Replaces the StatefulSets' default. That has a maxUnavailable, which the API server drops unless its feature gate
# MaxUnavailableStatefulSet is on. If your tools report this as drift, set {type: RollingUpdate}.
updateStrategy: {}

# Further fields of the pods: nodeSelector, tolerations, affinity, topologySpreadConstraints, priorityClassName,
# runtimeClassName, imagePullSecrets, serviceAccountName, automountServiceAccountToken.
pod: {}
