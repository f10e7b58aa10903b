# Alert rules for zabd. The label `ensemble` tells ensembles apart; without it all are taken for one. prometheus.yml and
# the Helm chart set it. Other programs have metrics of the same names as those without zabd_, so their rules also ask
# for zabd_info. zabd_write_refusal and zabd_warnings show the server's health record: zabctl status prints its texts.
groups:
  - name: zabd-quorum
    rules:
      - alert: ZabdDown
        # The second part is for pods that Prometheus has found by their annotations.
        expr: up{job="zabd"} == 0 or up{app_kubernetes_io_name=~"zabd|zabd-observer"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: The process is down, or its port cannot be reached. An ensemble serves as long as a majority is up.
      - alert: ZabdNotServing
        expr: zabd_serving == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer clients"
          description: It is looking for a leader. See the roles of all members on the admin page.
      - alert: ZabdTakesNoWrites
        expr: zabd_write_refusal{reason!="not_serving"} > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} takes no writes: {{ $labels.reason }}"
          description: zabctl status says what to do.
      - alert: ZabdSeveralLeaders
        expr: sum by (ensemble, namespace, kubernetes_namespace) (zabd_server_state{state="leader",ensemble!=""}) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has {{ $value }} leaders"
          description: Clients may see different trees. Run zabctl status, and compare the server lines of the members.
      - alert: ZabdNoLeader
        expr: sum by (ensemble, namespace, kubernetes_namespace) (zabd_server_state{state=~"leader|standalone"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The ensemble has no leader
          description: There is no quorum, or the members cannot reach each other. Writes wait until there is a leader.
      - alert: ZabdFollowerMissing
        expr: quorum_size - 1 - synced_followers > 0 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The leader {{ $labels.instance }} misses {{ $value }} followers"
          description: They are down, cut off, or still catching up.
      - alert: ZabdOneFailureFromStanding
        expr: >-
          synced_followers + 1 <= floor(quorum_size / 2) + 1 and quorum_size > 2
          and ignoring (version, zookeeper_version) zabd_info
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: One more failure stops the ensemble
          description: Only a bare majority is in sync with the leader {{ $labels.instance }}.
      - alert: ZabdElectionsOften
        expr: increase(zabd_elections_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} elections in 15 minutes"
          description: Links break, a disk stalls for longer than syncLimit, or the machine is short of processor time.

  - name: zabd-disk
    rules:
      - alert: ZabdDiskFull
        expr: zabd_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: writes are refused"
      - alert: ZabdWritesRefused
        expr: increase(zabd_writes_refused_total[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refused writes because its disk is full"
      - alert: ZabdDiskFillsUp
        expr: zabd_warnings{kind="disk_space"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Disk space is short on {{ $labels.instance }}"
      - alert: ZabdDiskStalled
        expr: zabd_log_sync_running_seconds > 5
        labels: {severity: critical}
        annotations:
          summary: "A sync of the log has been running for {{ $value }} s on {{ $labels.instance }}"
      - alert: ZabdDiskSlow
        expr: rate(zabd_log_sync_seconds_sum[5m]) / rate(zabd_log_sync_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A sync of the log takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: Every write waits for it. Something else uses the disk, or the disk fails.

  - name: zabd-memory
    rules:
      - alert: ZabdMemoryShort
        expr: zabd_warnings{kind="memory"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The tree takes most of its memory, says {{ $labels.instance }}"
          description: At 100%, writes that grow it are refused. Delete nodes, or give the smallest voter more memory.
      - alert: ZabdMemoryFull
        expr: increase(zabd_limit_hits_total{limit=~"memory|watch_memory"}[5m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes or watches for want of memory"
          description: Its log names the clients.

  - name: zabd-clients
    rules:
      - alert: ZabdClientAtLimit
        expr: increase(zabd_limit_hits_total{limit!~"memory|watch_memory|disk"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} keep running into the limit {{ $labels.limit }}"
          description: Its log names them.
      - alert: ZabdSequenceCounterRunsOut
        expr: zabd_warnings{kind="sequence"} > 0
        labels: {severity: warning}
        annotations:
          summary: "A sequence counter nears its end, says {{ $labels.instance }}"
          description: Its log names the node. At 100%, sequential creates under it are refused. Delete it when it is empty.
      - alert: ZabdChildListLong
        expr: zabd_warnings{kind="child_list"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A child list nears the 1 MiB that Java clients can read, says {{ $labels.instance }}"
          description: zabctl status names the node. Delete children, or raise the clients' jute.maxbuffer.
      - alert: ZabdLatencyHigh
        expr: rate(zabd_request_seconds_sum[5m]) / rate(zabd_request_seconds_count[5m]) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Requests take {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          description: zabd_stage_seconds tells where the time goes.
      - alert: ZabdRequestsQueue
        expr: outstanding_requests > 500 and ignoring (version, zookeeper_version) zabd_info
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} requests wait on {{ $labels.instance }}"
          description: Clients write faster than disks or links allow, and get backpressure.
      - alert: ZabdConnectionsRejected
        expr: increase(connection_rejected[5m]) > 0 and ignoring (version, zookeeper_version) zabd_info
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses connections"
          description: maxClientCnxns (of one address) or maxCnxns is reached.
      - alert: ZabdSessionsExpire
        expr: rate(stale_sessions_expired[5m]) > 1 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} sessions expire each second"
          description: Clients pause for longer than their session timeout, or cannot reach the servers.
      - alert: ZabdDescriptorsRunOut
        expr: process_open_fds / process_max_fds > 0.8 and ignoring (version, zookeeper_version) zabd_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"

  - name: zabd-configuration
    rules:
      - alert: ZabdCertificateExpires
        expr: zabd_warnings{kind="certificate"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }}, or one of its CAs, expires soon"
          description: zabctl status names the port. Renew the certificate.
      - alert: ZabdCannotRestart
        expr: zabd_warnings{kind="restart"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} would not start, or not work, after a restart"
          description: Its log and zabd --check say why.
      - alert: ZabdPortNotListening
        expr: zabd_warnings{kind="port"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A port of {{ $labels.instance }} is not listening"
          description: Its log says why. Free the port, or correct the server line.

  - name: zabd-integrity
    rules:
      - alert: ZabdDigestMismatch
        expr: increase(digest_mismatches_count[10m]) > 0 and ignoring (version, zookeeper_version) zabd_info
        labels: {severity: critical}
        annotations:
          summary: "The tree of {{ $labels.instance }} differs from its leader's"
          description: The leader is a ZooKeeper server and expects another digest. Stop the member, and look at its log.
      - alert: ZabdAuditRecordsDropped
        expr: increase(zabd_audit_records_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The audit log of {{ $labels.instance }} has gaps"
          description: Its file cannot be written, or its disk is too slow. The server's log says why.
      - alert: ZabdArchiveLags
        expr: zabd_warnings{kind="archive"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} is behind"
          description: Its directory or its command fails, or the server has no leader. The server's log says why.
      - alert: ZabdArchiveHasGap
        # The second part is for a gap right after a start, which the first scrape has already.
        expr: >-
          increase(zabd_archive_gaps_total[1h]) > 0
          or (zabd_archive_gaps_total > 0 unless zabd_archive_gaps_total offset 1h > 0)
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.instance }} has a gap"
          description: Its log says why. zabd verify shows whether another member's files close it.
      - alert: ZabdDataDamaged
        expr: zabd_data_damaged > 0 or zabd_members_differing > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The data of {{ $labels.instance }} are damaged, or differ from another member's"
          description: It was not repaired. Look at the server's log before you stop it.
      - alert: ZabdRepairedItself
        expr: increase(zabd_repairs_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has replaced its log and checkpoint"
          description: Its log says why. Check its disk and memory.
