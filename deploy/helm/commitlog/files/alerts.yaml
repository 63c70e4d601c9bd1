# Alerts for Prometheus. Each one has a test in alerts.test.yaml. The descriptions name sections of
# docs/recover.md, docs/archive.md and docs/secure.md. Nodes with the same job, and in Kubernetes the
# same namespace, are one cluster.
groups:
  - name: commitlog
    rules:
      - alert: CommitlogNoLeader
        expr: max by (namespace, job) (commitlog_raft_has_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.job }} has no leader
          description: Appends fail. See "No quorum".

      # A node that knows no leader of `default` is cut off or removed, or the alert above fires.
      - alert: CommitlogLogsStopped
        expr: commitlog_raft_leaderless_groups > 0 and commitlog_raft_has_leader == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} Raft groups on {{ $labels.instance }} have no leader"
          description: Appends to their logs fail. See "Logs at risk".

      - alert: CommitlogLogsUnderReplicated
        expr: max by (namespace, job) (commitlog_under_replicated_logs) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} logs of the cluster {{ $labels.job }} have too few replicas"
          description: Stop no node until they are copied. See "Logs at risk".

      - alert: CommitlogZoneMajority
        expr: max by (namespace, job) (commitlog_zone_warnings) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Logs of the cluster {{ $labels.job }} would stop if one zone failed
          description: "Take no zone down. `commitlog cluster status` names the zone and the remedy."

      - alert: CommitlogAlarm
        expr: commitlog_alarms > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} needs an operator"
          description: "`commitlog cluster status` names the cause and the remedy."

      - alert: CommitlogAppendsStalled
        expr: commitlog_raft_commit_delay_seconds > 120
        labels:
          severity: critical
        annotations:
          summary: The leader {{ $labels.instance }} cannot commit records
          description: A quorum of nodes does not respond, or their disks are blocked. See "No quorum".

      - alert: CommitlogNodeDown
        expr: max by (namespace, job) (commitlog_gossip_members{status="failed"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} nodes of the cluster {{ $labels.job }} are down"
          description: "`commitlog cluster status` names them. Start them again, or replace them."

      - alert: CommitlogMetricsMissing
        expr: up == 0 and on (namespace, job, instance) last_over_time(commitlog_build_info[1d])
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Prometheus cannot read the metrics of {{ $labels.instance }}
          description: The node is down, or its admin address cannot be reached.

      # A node at the limit is in sync now and then, and a new leader needs a moment to judge it.
      - alert: CommitlogNodeBehind
        expr: max by (namespace, job, follower) (max_over_time(commitlog_out_of_sync_replicas[3m])) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Replicas on {{ $labels.follower }} are not in sync
          description: Stop no other node. Check its disk, its processor and its network. See "Logs at risk".

      - alert: CommitlogProcessorShortage
        expr: avg_over_time(commitlog_processor_shortage_ratio[2m]) >= 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is short of processor time"
          description: Its clients are slowed down. Raise its processor limit, or reduce the load.

      # A busy process is late to notice that an fsync has ended, and has the alert above.
      - alert: CommitlogDiskSlow
        expr: >
          (rate(commitlog_fsync_duration_seconds_sum[5m]) + rate(commitlog_fsync_wait_seconds_sum[5m]))
          / rate(commitlog_fsync_duration_seconds_count[5m]) > 0.025
          and rate(commitlog_fsync_duration_seconds_count[5m]) > 1
          unless avg_over_time(commitlog_processor_shortage_ratio[5m]) >= 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: An fsync on {{ $labels.instance }} takes {{ $value | humanizeDuration }} on average
          description: Appends wait for it. Use a faster disk, or raise its limit of operations per second.

      # The node judges the used share and the growth, and ignores the sawtooth of retention.
      - alert: CommitlogDiskSpaceLow
        expr: commitlog_disk_free_bytes and commitlog_disk_space_low == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running out of disk space: {{ $value | humanize }}B are free"
          description: '`commitlog cluster status` names the largest logs. See "A disk is full".'

      - alert: CommitlogDiskFull
        expr: commitlog_log_storage_refusing == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: The disk of {{ $labels.instance }} is full
          description: Appends fail when the disks of a majority are full. See "A disk is full".

      # Single failures are normal, and are retried.
      - alert: CommitlogArchiveFailing
        expr: >
          increase(commitlog_archive_failures_total[10m]) > 0
          unless increase(commitlog_archive_uploaded_bytes_total[10m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Requests of {{ $labels.instance }} to the archive keep failing
          description: Records stay on the disks, and reads of archived ones may fail. See "The bucket is down".

      - alert: CommitlogArchiveBacklog
        expr: commitlog_archive_backlog_bytes > 4 * 2^30 and delta(commitlog_archive_backlog_bytes[30m]) >= 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not catch up with archiving"
          description: The disks may fill up. See "The bucket is down".

      - alert: CommitlogDiskDamaged
        expr: commitlog_raft_unreadable_batches > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot repair {{ $value }} damaged batches"
          description: No other node has an intact copy, or none responds. See "A disk is damaged".

      # An event that never occurred before has no earlier value that `increase` could compare with.
      - alert: CommitlogReplicaFailed
        expr: >
          increase(commitlog_problems_total{kind="replica-failed"}[15m]) > 0
          or (commitlog_problems_total{kind="replica-failed"} unless commitlog_problems_total offset 15m)
        labels:
          severity: warning
        annotations:
          summary: A replica on {{ $labels.instance }} has failed
          description: The node's log names the log and the cause. See "A disk is damaged".

      # The node tries again at least every 30 s.
      - alert: CommitlogReplicaUnavailable
        expr: increase(commitlog_problems_total{kind="replica-unavailable"}[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot open or delete some of its replicas"
          description: Their logs may have one copy less. See "Logs at risk".

      - alert: CommitlogCertificateExpires
        expr: commitlog_tls_certificate_remaining_seconds / 86400 < 14
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.instance }} expires in {{ $value | printf "%.0f" }} days
          description: Run `commitlog cert renew`, and copy certificate and key to the node.

      - alert: CommitlogAuthorityExpires
        expr: commitlog_tls_authority_remaining_seconds / 86400 < 60
        labels:
          severity: warning
        annotations:
          summary: A CA certificate of {{ $labels.instance }} expires in {{ $value | printf "%.0f" }} days
          description: Change to a new CA. See "Certificates".

      - alert: CommitlogRevocationListExpires
        expr: commitlog_tls_revocations_remaining_seconds / 86400 < 5
        labels:
          severity: warning
        annotations:
          summary: The revocation list of {{ $labels.instance }} expires in {{ $value | printf "%.0f" }} days
          description: Run `commitlog cert revoke` without a name, and copy the list to all nodes.

      # An event that never occurred before has no earlier value that `increase` could compare with.
      - alert: CommitlogFileRefused
        expr: >
          increase(commitlog_audit_events_total{kind=~"certificates-refused|policy-refused"}[15m]) > 0
          or (commitlog_audit_events_total{kind=~"certificates-refused|policy-refused"} unless commitlog_audit_events_total offset 15m)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} refuses a changed file ({{ $labels.kind }})"
          description: The previous file stays in use. The node's log names the mistake.

      - alert: CommitlogProblems
        expr: sum by (namespace, job, instance, kind) (rate(commitlog_problems_total[5m])) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reports a problem again and again ({{ $labels.kind }})"
          description: The node's log has the details.

      - alert: CommitlogDeadLetters
        expr: max by (namespace, job, group, log) (commitlog_group_pending_dead_letters) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} could not process {{ $value }} records of {{ $labels.log }}"
          description: The dead letters have the errors in their headers. Remove the cause, and run `commitlog group replay`.

      - alert: CommitlogFailingJobs
        expr: max by (namespace, job, group, log) (commitlog_group_failing_records) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} is held back by {{ $value }} jobs in {{ $labels.log }}"
          description: Run `commitlog group jobs`. Remove the cause, use `commitlog group skip`, or let the worker skip such jobs with giveUp() or maxAttempts.

      - alert: CommitlogGroupBehind
        expr: sum by (namespace, job, group) (commitlog_group_unfinished_records) > 10000
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} has {{ $value }} unfinished jobs"
          description: Run `commitlog group describe` to see what it waits for, or start more workers.

      # Without `instance`, so that a change of the leader does not start the five minutes again.
      - alert: CommitlogScheduleOverdue
        expr: max by (namespace, job, log) (commitlog_schedule_overdue_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The schedule of {{ $labels.log }} is {{ $value | humanizeDuration }} late"
          description: Its entries are kept. Run `commitlog cluster status` to see what it waits for.

      - alert: CommitlogFileDescriptors
        expr: >
          process_open_fds / process_max_fds > 0.8
          and on (namespace, job, instance) commitlog_build_info
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors"
          description: Raise the limit of open files (`ulimit -n`, or LimitNOFILE of the systemd unit).
