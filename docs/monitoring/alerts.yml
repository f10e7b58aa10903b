# Prometheus alert rules for zabd.
#
# - runbook_url points to the remedy, relative to the repository or to /usr/share/doc/zabd. For clickable links, prefix
#   it with the URL of your copy of the manual (docs/monitoring.md#alerts).
# - The label `ensemble` distinguishes ensembles; without it, all servers count as one. prometheus.yml and the Helm
#   chart set it.
# - Other programs also export the metrics without the prefix zabd_, so rules on those also require zabd_info.
# - zabd_write_refusal and zabd_warnings come from the server's health record. zabctl status prints the details.
groups:
  - name: zabd-quorum
    rules:
      - alert: ZabdDown
        # The second part is for pods that Prometheus has found by their annotations.
        expr: up{job="zabd"} == 0 or up{app_kubernetes_io_name=~"zabd|zabd-observer"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: The process is down, or its port is unreachable. The ensemble serves while a majority is up.
          runbook_url: docs/troubleshooting.md#a-server-is-down-or-does-not-start
      - alert: ZabdNotServing
        expr: zabd_serving == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not serving clients"
          description: It has no leader, or is not in sync with it. Run zabctl status.
          runbook_url: docs/troubleshooting.md#no-leader-or-a-member-does-not-join
      - alert: ZabdTakesNoWrites
        expr: zabd_write_refusal{reason!="not_serving"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} accepts no writes: {{ $labels.reason }}"
          description: zabctl status says what to do.
          runbook_url: docs/monitoring.md#health
      - alert: ZabdSeveralLeaders
        expr: sum by (ensemble, namespace, kubernetes_namespace) (zabd_server_state{state="leader",ensemble!=""}) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has {{ $value }} leaders"
          description: Possible split brain. Run zabctl status, and compare the members' server lines.
          runbook_url: docs/recovery.md#cluster-id-mismatch-and-split-brain
      - alert: ZabdNoLeader
        expr: sum by (ensemble, namespace, kubernetes_namespace) (zabd_server_state{state=~"leader|standalone"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The ensemble has no leader
          description: There is no quorum, or the members cannot reach each other. Writes wait until there is a leader.
          runbook_url: docs/troubleshooting.md#no-leader-or-a-member-does-not-join
      - alert: ZabdFollowerMissing
        expr: quorum_size - 1 - synced_followers > 0 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader {{ $labels.instance }} is missing {{ $value }} followers"
          description: They are down, partitioned, or still catching up.
          runbook_url: docs/troubleshooting.md#no-leader-or-a-member-does-not-join
      - alert: ZabdOneFailureFromStanding
        expr: >-
          synced_followers + 1 <= floor(quorum_size / 2) + 1 and quorum_size > 2
          and ignoring (version, zookeeper_version) zabd_info
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "One more failure would lose the quorum"
          description: Only a bare majority is in sync with the leader {{ $labels.instance }}.
          runbook_url: docs/troubleshooting.md#no-leader-or-a-member-does-not-join
      - alert: ZabdElectionsOften
        expr: increase(zabd_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} elections in 15 minutes"
          description: The network is unstable, a disk stalls, or the machine is short of CPU.
          runbook_url: docs/troubleshooting.md#frequent-leader-elections

  - name: zabd-disk
    rules:
      - alert: ZabdDiskFull
        expr: zabd_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: writes are refused"
          runbook_url: docs/operations.md#disk-full
      - alert: ZabdWritesRefused
        expr: increase(zabd_writes_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refused writes because its disk is full"
          runbook_url: docs/operations.md#disk-full
      - alert: ZabdDiskFillsUp
        expr: zabd_warnings{kind="disk_space"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Free disk space is low on {{ $labels.instance }}"
          runbook_url: docs/operations.md#disk-full
      - alert: ZabdDiskStalled
        expr: zabd_log_sync_running_seconds > 5
        labels: {severity: critical}
        annotations:
          summary: "An fsync of the transaction log has been running for {{ $value }} s on {{ $labels.instance }}"
          runbook_url: docs/operations.md#slow-disk-and-slow-fsync
      - alert: ZabdFileHangs
        expr: zabd_warnings{kind="hang"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A disk or share of {{ $labels.instance }} hangs"
          description: zabctl status names its key, and the server's log names the file.
          runbook_url: docs/operations.md#a-disk-or-share-that-hangs
      - alert: ZabdDiskSlow
        expr: rate(zabd_log_sync_seconds_sum[5m]) / rate(zabd_log_sync_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An fsync of the transaction log takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: Writes wait for it. Another program is using the disk, or the disk is failing.
          runbook_url: docs/operations.md#slow-disk-and-slow-fsync

  - name: zabd-memory
    rules:
      - alert: ZabdMemoryShort
        expr: zabd_warnings{kind="memory"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The tree uses 80% or more of its memory budget, reports {{ $labels.instance }}"
          description: At 100%, writes that grow it are refused. Delete nodes, or give the smallest voter more memory.
          runbook_url: docs/limits.md#when-the-tree-runs-out-of-memory
      - alert: ZabdMemoryFull
        expr: increase(zabd_limit_hits_total{limit=~"memory|watch_memory"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes or watches for lack of memory"
          description: Its log names the clients.
          runbook_url: docs/limits.md#when-the-tree-runs-out-of-memory

  - name: zabd-clients
    rules:
      - alert: ZabdClientAtLimit
        expr: increase(zabd_limit_hits_total{limit!~"memory|watch_memory|disk"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} keep hitting the limit {{ $labels.limit }}"
          description: The server's log names the clients.
          runbook_url: docs/limits.md#when-a-limit-is-hit
      - alert: ZabdSequenceCounterRunsOut
        expr: zabd_warnings{kind="sequence"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A sequence counter is 75% or more used, reports {{ $labels.instance }}"
          description: At 100%, sequential creates fail. The log names the node. Recreate it when it is empty.
          runbook_url: docs/limits.md#sequence-counters
      - alert: ZabdChildListLong
        expr: zabd_warnings{kind="child_list"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A child list nears the 1 MiB that Java clients can read, reports {{ $labels.instance }}"
          description: zabctl status names the node. Delete children, or raise the clients' jute.maxbuffer.
          runbook_url: docs/troubleshooting.md#too-many-children
      - alert: ZabdLatencyHigh
        expr: rate(zabd_request_seconds_sum[5m]) / rate(zabd_request_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Requests take {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: zabd_stage_seconds shows which stage of a write is slow.
          runbook_url: docs/troubleshooting.md#high-latency
      - alert: ZabdRequestsQueue
        expr: outstanding_requests > 500 and ignoring (version, zookeeper_version) zabd_info
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} requests are outstanding on {{ $labels.instance }}"
          description: Clients write faster than the disks or the network allow, so the server applies backpressure.
          runbook_url: docs/limits.md#backpressure
      - alert: ZabdConnectionsRejected
        expr: increase(connection_rejected[5m]) > 0 and ignoring (version, zookeeper_version) zabd_info
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses connections"
          description: maxClientCnxns (per IP address) or maxCnxns is reached.
          runbook_url: docs/troubleshooting.md#too-many-connections
      - alert: ZabdSessionsExpire
        expr: rate(stale_sessions_expired[5m]) > 1 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} sessions expire each second"
          description: Clients pause for longer than their session timeout, or cannot reach the servers.
          runbook_url: docs/troubleshooting.md#session-expired
      - alert: ZabdDescriptorsRunOut
        expr: process_open_fds / process_max_fds > 0.8 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          runbook_url: docs/limits.md#file-descriptors

  - name: zabd-configuration
    rules:
      - alert: ZabdCertificateExpires
        expr: zabd_warnings{kind="certificate"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate, CA or CRL of {{ $labels.instance }} expires soon or is refused"
          description: zabctl status names the port or member. Renew the certificate or CRL, or correct the trust store.
          runbook_url: docs/security.md#certificate-rotation-and-expiry
      - alert: ZabdCredentialExpires
        expr: zabd_warnings{kind="credential"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A token or a client's certificate at {{ $labels.instance }} expires within 14 days"
          description: zabctl credential list shows it as expiring. Replace it, or revoke it if nobody needs it.
          runbook_url: docs/credentials.md#rotate-before-it-expires
      - alert: ZabdCannotRestart
        expr: zabd_warnings{kind="restart"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} would not start, or not work, after a restart"
          description: Its log and zabd --check say why.
          runbook_url: docs/troubleshooting.md#a-server-is-down-or-does-not-start
      - alert: ZabdPortNotListening
        expr: zabd_warnings{kind="port"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A port of {{ $labels.instance }} is not listening"
          description: Its log says why. Free the port, or correct the server line.
          runbook_url: docs/troubleshooting.md#a-server-is-down-or-does-not-start
      - alert: ZabdMembersDiffer
        expr: zabd_warnings{kind="members"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The members or their ports differ from what the files of {{ $labels.instance }} ask for"
          description: zabctl status names the difference and the remedy.
          runbook_url: docs/operations.md#add-remove-or-replace-a-server

  - name: zabd-integrity
    rules:
      - alert: ZabdRecoveryUnfinished
        expr: zabd_warnings{kind="history"} > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "After a restore or recovery, {{ $labels.instance }} sees a split brain or still grants no locks"
          description: zabctl status says which. If the replaced ensemble serves, stop the side that clients must not use.
          runbook_url: docs/recovery.md#cluster-id-mismatch-and-split-brain
      - alert: ZabdDigestMismatch
        expr: increase(digest_mismatches_count[10m]) > 0 and ignoring (version, zookeeper_version) zabd_info
        labels: {severity: critical}
        annotations:
          summary: "The tree of {{ $labels.instance }} differs from its leader's"
          description: The leader is a ZooKeeper server and expects another digest. Stop the member, and look at its log.
          runbook_url: docs/troubleshooting.md#data-corruption
      - alert: ZabdAuditRecordsDropped
        expr: increase(zabd_audit_records_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The audit log of {{ $labels.instance }} has gaps"
          description: Its file cannot be written, or its disk is too slow. The server's log says why.
          runbook_url: docs/monitoring.md#audit-log
      - alert: ZabdArchiveLags
        expr: zabd_warnings{kind="archive"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} is behind"
          description: Its directory or its command fails, or the server has no leader. The server's log says why.
          runbook_url: docs/backup.md#archive
      - alert: ZabdArchiveHasGap
        # The second part is for a gap right after a start, which is already counted at the first scrape.
        expr: >-
          increase(zabd_archive_gaps_total[1h]) > 0
          or (zabd_archive_gaps_total > 0 unless zabd_archive_gaps_total offset 1h > 0)
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} has a gap"
          description: Its log says why. zabd verify shows whether another member's files close it.
          runbook_url: docs/backup.md#verify
      - alert: ZabdDataDamaged
        expr: zabd_data_damaged > 0 or zabd_members_differing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.instance }} is corrupt, or differs from another member's"
          description: It was not repaired automatically. Read the server's log, and do not kill it.
          runbook_url: docs/troubleshooting.md#data-corruption
      - alert: ZabdRepairedItself
        expr: increase(zabd_repairs_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has replaced its log and checkpoint"
          description: Its log says why. Check its disk and memory.
          runbook_url: docs/troubleshooting.md#data-corruption
