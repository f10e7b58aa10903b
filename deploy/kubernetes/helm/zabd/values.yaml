# Voters of the ensemble: 1, 3 or 5. To change it later, see docs/kubernetes.md.
replicas: 3

# Further members without a vote, which serve clients too.
observers: 0

# In an update, the pause after each member. Name servers may tell its old address for half a minute, and the next member
# needs the new one when it starts.
minReadySeconds: 30

image:
  repository: zabd
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent

# Keys of zoo.cfg, such as `maxClientCnxns: 200`. Values must not have blanks.
config: {}

# The server's log: text, or json for one JSON object per line.
logFormat: text

# Each member keeps its data on a volume of its own.
storage:
  size: 10Gi
  # Default: the cluster's own class. Network file systems are refused.
  className: ""
  # With a size, the log gets a second volume. That makes writes faster if it is another device.
  logSize: ""

# The whole tree is in memory. A member that needs more than the limit is killed.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

# TLS for clients, on port 2281, and between members.
tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager makes them.
  secretName: ""
  # Whether clients must have a certificate that ca.crt has signed: need, want or none.
  clientAuth: need
  # Between members: none, accept, prefer or require. Change a running ensemble by one step at a time.
  members: none

# Logins by SASL, with passwords or Kerberos.
sasl:
  # A secret with ZooKeeper's JAAS file as jaas.conf. All its files are in /sasl.
  secretName: ""
  # Whether clients must log in.
  required: false
  # Between members: none, accept, prefer or require. Change a running ensemble by one step at a time.
  members: none

# Each voter archives all transactions: to a volume, by a command, or both.
archive:
  # A volume that all voters can mount, as in a pod's `volumes`: {persistentVolumeClaim: {claimName: zabd-archive}}.
  volume: {}
  # A shell command for each finished file, %p. Its programs must be in the image.
  command: ""
  # A secret whose keys become variables of the command.
  secretName: ""

# Fills the empty volumes of a new installation from an archive or a backup.
restore:
  # Either the volume that has the files, like archive.volume,
  volume: {}
  # or a shell command that fetches them into its current directory, with the keys of a secret as variables.
  command: ""
  secretName: ""
  # The moment: a time in UTC (2026-11-23T14:55Z) or a zxid ("0x200000007"). Default: the newest state.
  at: ""
  zxid: ""
  # The id of the history, if the archive has several.
  history: ""
  # Set it when the members serve, so that none restores again.
  done: false

# The service for clients. The names of the members work as well, in the cluster.
service:
  type: ClusterIP
  annotations: {}

metrics:
  # For the Prometheus operator. Without it, Prometheus finds the pods by their annotations.
  serviceMonitor:
    enabled: false
    interval: 15s
    labels: {}

# Keeps everybody but the members from the ports between them, which ask for no credentials.
networkPolicy:
  enabled: true
  # Who may connect to port 2181: a list as in a NetworkPolicy's `from`. Empty: everybody.
  clientsFrom: []

# Further fields of the pods: nodeSelector, tolerations, affinity, priorityClassName, imagePullSecrets,
# serviceAccountName.
pod: {}
