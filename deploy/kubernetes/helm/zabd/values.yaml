# Number of voting members: 1, 3 or 5. To change it later, see docs/kubernetes.md#scale-up-or-down.
replicas: 3

# Number of observers: additional members that serve clients but do not vote.
observers: 0

# The pause after each member in a rolling update. DNS may return the member's old address for half a minute, and the
# next member needs the new one when it starts.
minReadySeconds: 30

image:
  repository: zabd
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent

# Keys of zoo.cfg, such as `maxClientCnxns: 200`. Values must not contain spaces.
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

# The whole tree is in memory. A member that exceeds the limit is OOM-killed.
# For sizing, see docs/limits.md#memory-and-heap-size.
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

# Backups for point-in-time recovery. Each voter archives all transactions to a volume, through a command, or both.
archive:
  # A volume that all voters can mount, as in a pod's `volumes`: {persistentVolumeClaim: {claimName: zabd-archive}}.
  volume: {}
  # A shell command for each finished file, %p. Its programs must be in the image.
  command: ""
  # A secret whose keys become environment variables of the command.
  secretName: ""

# Fills the empty volumes of a new installation from an archive or a backup.
restore:
  # Either the volume that has the files, like archive.volume,
  volume: {}
  # or a shell command that fetches them into its current directory, with the keys of a secret as variables.
  command: ""
  secretName: ""
  # The recovery target: a time in UTC (2026-11-23T14:55Z) or a zxid ("0x200000007"). Default: the newest state.
  at: ""
  zxid: ""
  # The cluster ID to restore, if the archive has several.
  history: ""
  # Set to true once the members serve, so that none restores again.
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
  # Who may connect to port 2181: a list as in a NetworkPolicy's `from`. Empty: everybody.
  clientsFrom: []

# Further fields of the pods: nodeSelector, tolerations, affinity, priorityClassName, imagePullSecrets,
# serviceAccountName.
pod: {}
