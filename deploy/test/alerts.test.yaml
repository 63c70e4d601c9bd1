# Tests of alerts.yaml, run by `promtool test rules`. Values are one minute apart.
rule_files: [../helm/commitlog/files/alerts.yaml]
evaluation_interval: 30s
tests:
  - name: no node knows a leader
    interval: 1m
    input_series:
      - series: commitlog_raft_has_leader{job="a", instance="n1"}
        values: 1 0 0 0 0
      - series: commitlog_raft_has_leader{job="a", instance="n2"}
        values: 1 1 1 0 0
    alert_rule_test:
      - alertname: CommitlogNoLeader
        eval_time: 2m
        exp_alerts: []
      - alertname: CommitlogNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: a }
            exp_annotations:
              summary: The cluster a has no leader
              description: Appends fail. See "No quorum".

  - name: some logs have no leader, and one node is cut off
    interval: 1m
    input_series:
      - series: commitlog_raft_leaderless_groups{job="a", instance="n1"}
        values: 0 2 2 2 2
      - series: commitlog_raft_has_leader{job="a", instance="n1"}
        values: 1 1 1 1 1
      - series: commitlog_raft_leaderless_groups{job="a", instance="n2"}
        values: 0 9 9 9 9
      - series: commitlog_raft_has_leader{job="a", instance="n2"}
        values: 1 0 0 0 0
    alert_rule_test:
      - alertname: CommitlogLogsStopped
        eval_time: 2m
        exp_alerts: []
      - alertname: CommitlogLogsStopped
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: a, instance: n1 }
            exp_annotations:
              summary: 2 Raft groups on n1 have no leader
              description: Appends to their logs fail. See "Logs at risk".

  - name: logs lack replicas, while another node becomes the leader of the catalog
    interval: 1m
    input_series:
      - series: commitlog_under_replicated_logs{job="a", instance="n1"}
        values: 0 9 9 stale
      - series: commitlog_under_replicated_logs{job="a", instance="n2"}
        values: _ _ _ 7 7 7 7 7
    alert_rule_test:
      - alertname: CommitlogLogsUnderReplicated
        eval_time: 4m
        exp_alerts: []
      - alertname: CommitlogLogsUnderReplicated
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: a }
            exp_annotations:
              summary: 7 logs of the cluster a have too few replicas
              description: Stop no node until they are copied. See "Logs at risk".

  - name: a node has an alarm
    interval: 1m
    input_series:
      - series: commitlog_alarms{job="a", instance="n1"}
        values: 0 0 1 1 1
    alert_rule_test:
      - alertname: CommitlogAlarm
        eval_time: 1m
        exp_alerts: []
      - alertname: CommitlogAlarm
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: a, instance: n1 }
            exp_annotations:
              summary: n1 needs an operator
              description: "`commitlog cluster status` names the cause and the remedy."

  - name: the leader has records that it cannot commit
    interval: 1m
    input_series:
      - series: commitlog_raft_commit_delay_seconds{job="a", instance="n1"}
        values: 0 0 0+60x7
    alert_rule_test:
      - alertname: CommitlogAppendsStalled
        eval_time: 3m
        exp_alerts: []
      - alertname: CommitlogAppendsStalled
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, job: a, instance: n1 }
            exp_annotations:
              summary: The leader n1 cannot commit records
              description: A quorum of nodes does not respond, or their disks are blocked. See "No quorum".

  - name: a node is down
    interval: 1m
    input_series:
      - series: commitlog_gossip_members{job="a", instance="n1", status="failed"}
        values: 0 0 1 1 1
      - series: commitlog_gossip_members{job="a", instance="n2", status="failed"}
        values: 0 0 1 1 1
      - series: up{job="a", instance="n3"}
        values: 1 1 0 0 0 0 0 0 0 0
      - series: up{job="another program", instance="n3"}
        values: 1 1 0 0 0 0 0 0 0 0
      - series: commitlog_build_info{job="a", instance="n3"}
        values: 1 1 stale
    alert_rule_test:
      - alertname: CommitlogNodeDown
        eval_time: 2m
        exp_alerts: []
      - alertname: CommitlogNodeDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, job: a }
            exp_annotations:
              summary: 1 nodes of the cluster a are down
              description: "`commitlog cluster status` names them. Start them again, or replace them."
      - alertname: CommitlogMetricsMissing
        eval_time: 3m
        exp_alerts: []
      - alertname: CommitlogMetricsMissing
        eval_time: 9m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n3 }
            exp_annotations:
              summary: Prometheus cannot read the metrics of n3
              description: The node is down, or its admin address cannot be reached.

  - name: a node keeps falling behind, and another one catches up after a restart
    interval: 1m
    input_series:
      - series: commitlog_out_of_sync_replicas{job="a", instance="n1", follower="n2"}
        values: 9 7 4 1 0x20
      - series: commitlog_out_of_sync_replicas{job="a", instance="n1", follower="n3"}
        values: 2x6 0 2x6 0 2x6
    alert_rule_test:
      - alertname: CommitlogNodeBehind
        eval_time: 9m
        exp_alerts: []
      - alertname: CommitlogNodeBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, follower: n3 }
            exp_annotations:
              summary: Replicas on n3 are not in sync
              description: Stop no other node. Check its disk, its processor and its network. See "Logs at risk".

  - name: a node is short of processor time, another one only briefly
    interval: 1m
    input_series:
      - series: commitlog_processor_shortage_ratio{job="a", instance="n1"}
        values: 0.8x15
      - series: commitlog_processor_shortage_ratio{job="a", instance="n2"}
        values: 0.8x5 0.1x10
    alert_rule_test:
      - alertname: CommitlogProcessorShortage
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: n1 is short of processor time
              description: Its clients are slowed down. Raise its processor limit, or reduce the load.

  - name: a zone has a majority while the leader changes, and in another cluster only briefly
    interval: 1m
    input_series:
      - series: commitlog_zone_warnings{job="a", instance="n1"}
        values: 1x5 0x9
      - series: commitlog_zone_warnings{job="a", instance="n2"}
        values: 0x5 1x9
      - series: commitlog_zone_warnings{job="b", instance="n1"}
        values: 0x9 1x5
    alert_rule_test:
      - alertname: CommitlogZoneMajority
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: a }
            exp_annotations:
              summary: Logs of the cluster a would stop if one zone failed
              description: "Take no zone down. `commitlog cluster status` names the zone and the remedy."

  - name: a disk runs out of space, and another one only for a moment
    interval: 1m
    input_series:
      - series: commitlog_disk_space_low{job="a", instance="n1"}
        values: 0 1 1 1 0
      - series: commitlog_disk_free_bytes{job="a", instance="n1"}
        values: 11e9 9e9 8e9 7e9 50e9
      - series: commitlog_disk_space_low{job="a", instance="n2"}
        values: 0 1 0 1 0
      - series: commitlog_disk_free_bytes{job="a", instance="n2"}
        values: 11e9 9e9 11e9 9e9 11e9
    alert_rule_test:
      - alertname: CommitlogDiskSpaceLow
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: "n1 is running out of disk space: 7GB are free"
              description: '`commitlog cluster status` names the largest logs. See "A disk is full".'
      - alertname: CommitlogDiskSpaceLow
        eval_time: 4m
        exp_alerts: []

  - name: disks are full and damaged
    interval: 1m
    input_series:
      - series: commitlog_log_storage_refusing{job="a", instance="n1"}
        values: 0 1 1 1
      - series: commitlog_log_storage_refusing{job="a", instance="n2"}
        values: 0 0 0 0
      - series: commitlog_raft_unreadable_batches{job="a", instance="n1"}
        values: 0 7+0x20
      - series: commitlog_raft_unreadable_batches{job="a", instance="n2"}
        values: 0 7 7 0+0x20
    alert_rule_test:
      - alertname: CommitlogDiskFull
        eval_time: 0m
        exp_alerts: []
      - alertname: CommitlogDiskFull
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: a, instance: n1 }
            exp_annotations:
              summary: The disk of n1 is full
              description: Appends fail when the disks of a majority are full. See "A disk is full".
      - alertname: CommitlogDiskDamaged
        eval_time: 5m
        exp_alerts: []
      - alertname: CommitlogDiskDamaged
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: n1 cannot repair 7 damaged batches
              description: No other node has an intact copy, or none responds. See "A disk is damaged".

  - name: certificates and lists expire
    interval: 1m
    input_series:
      - series: commitlog_tls_certificate_remaining_seconds{job="a", instance="n1"}
        values: 1296000 1140480
      - series: commitlog_tls_authority_remaining_seconds{job="a", instance="n1"}
        values: 5270400 5097600
      - series: commitlog_tls_revocations_remaining_seconds{job="a", instance="n1"}
        values: 518400 -86400
    alert_rule_test:
      - alertname: CommitlogCertificateExpires
        eval_time: 0m
        exp_alerts: []
      - alertname: CommitlogCertificateExpires
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: The certificate of n1 expires in 13 days
              description: Run `commitlog cert renew`, and copy certificate and key to the node.
      - alertname: CommitlogAuthorityExpires
        eval_time: 0m
        exp_alerts: []
      - alertname: CommitlogAuthorityExpires
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: A CA certificate of n1 expires in 59 days
              description: Change to a new CA. See "Certificates".
      - alertname: CommitlogRevocationListExpires
        eval_time: 0m
        exp_alerts: []
      - alertname: CommitlogRevocationListExpires
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: The revocation list of n1 expires in -1 days
              description: Run `commitlog cert revoke` without a name, and copy the list to all nodes.

  - name: nodes refuse files, for the first time and again
    interval: 1m
    input_series:
      - series: commitlog_audit_events_total{job="a", instance="n1", kind="policy-refused"}
        values: _x20 1+0x40
      - series: commitlog_audit_events_total{job="a", instance="n2", kind="certificates-refused"}
        values: 1+0x20 2+0x40
      - series: commitlog_audit_events_total{job="a", instance="n2", kind="policy-changed"}
        values: 1+1x60
    alert_rule_test:
      - alertname: CommitlogFileRefused
        eval_time: 18m
        exp_alerts: []
      - alertname: CommitlogFileRefused
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1, kind: policy-refused }
            exp_annotations:
              summary: n1 refuses a changed file (policy-refused)
              description: The previous file stays in use. The node's log names the mistake.
          - exp_labels: { severity: warning, job: a, instance: n2, kind: certificates-refused }
            exp_annotations:
              summary: n2 refuses a changed file (certificates-refused)
              description: The previous file stays in use. The node's log names the mistake.
      - alertname: CommitlogFileRefused
        eval_time: 50m
        exp_alerts: []

  - name: a replica fails on two nodes, and one of them cannot open it again
    interval: 1m
    input_series:
      - series: commitlog_problems_total{job="a", instance="n1", kind="replica-failed"}
        values: _x20 1+0x30
      - series: commitlog_problems_total{job="a", instance="n1", kind="replica-unavailable"}
        values: _x20 1+2x30
      - series: commitlog_problems_total{job="a", instance="n2", kind="replica-failed"}
        values: 1+0x19 2+0x30
      - series: commitlog_problems_total{job="a", instance="n2", kind="replica-unavailable"}
        values: 1+0x19 2+0x30
    alert_rule_test:
      - alertname: CommitlogReplicaFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1, kind: replica-failed }
            exp_annotations:
              summary: A replica on n1 has failed
              description: The node's log names the log and the cause. See "A disk is damaged".
          - exp_labels: { severity: warning, job: a, instance: n2, kind: replica-failed }
            exp_annotations:
              summary: A replica on n2 has failed
              description: The node's log names the log and the cause. See "A disk is damaged".
      - alertname: CommitlogReplicaFailed
        eval_time: 40m
        exp_alerts: []
      - alertname: CommitlogReplicaUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1, kind: replica-unavailable }
            exp_annotations:
              summary: n1 cannot open or delete some of its replicas
              description: Their logs may have one copy less. See "Logs at risk".

  - name: a problem occurs once, another one continues
    interval: 1m
    input_series:
      - series: commitlog_problems_total{job="a", instance="n1", kind="once"}
        values: 1 2+0x90
      - series: commitlog_problems_total{job="a", instance="n1", kind="always"}
        values: 1+1x90
    alert_rule_test:
      - alertname: CommitlogProblems
        eval_time: 80m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1, kind: always }
            exp_annotations:
              summary: n1 reports a problem again and again (always)
              description: The node's log has the details.

  - name: file descriptors run out, also in another program
    interval: 1m
    input_series:
      - series: process_open_fds{job="a", instance="n1"}
        values: 500 900+0x10
      - series: process_max_fds{job="a", instance="n1"}
        values: 1000+0x11
      - series: commitlog_build_info{job="a", instance="n1", node="n1", version="1"}
        values: 1+0x11
      - series: process_open_fds{job="b", instance="n1"}
        values: 900+0x11
      - series: process_max_fds{job="b", instance="n1"}
        values: 1000+0x11
    alert_rule_test:
      - alertname: CommitlogFileDescriptors
        eval_time: 5m
        exp_alerts: []
      - alertname: CommitlogFileDescriptors
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: n1 uses 90% of its file descriptors
              description: Raise the limit of open files (`ulimit -n`, or LimitNOFILE of the systemd unit).

  - name: a group has dead letters, and processes them in a replay
    interval: 1m
    input_series:
      - series: commitlog_group_pending_dead_letters{job="a", instance="n1", group="billing", log="orders"}
        values: 0 2+0x20 0+0x5
    alert_rule_test:
      - alertname: CommitlogDeadLetters
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, group: billing, log: orders }
            exp_annotations:
              summary: Group billing could not process 2 records of orders
              description: The dead letters have the errors in their headers. Remove the cause, and run `commitlog group replay`.
      - alertname: CommitlogDeadLetters
        eval_time: 24m
        exp_alerts: []

  - name: a group falls behind a failing job, which is then skipped
    interval: 1m
    input_series:
      - series: commitlog_group_failing_records{job="a", instance="n1", group="billing", log="orders"}
        values: 1+0x20 stale
      - series: commitlog_group_unfinished_records{job="a", instance="n1", group="billing", log="orders"}
        values: 20000+0x20 0+0x5
    alert_rule_test:
      - alertname: CommitlogFailingJobs
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, group: billing, log: orders }
            exp_annotations:
              summary: Group billing is held back by 1 jobs in orders
              description: Run `commitlog group jobs`. Remove the cause, use `commitlog group skip`, or let the worker skip such jobs with giveUp() or maxAttempts.
      - alertname: CommitlogGroupBehind
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, group: billing }
            exp_annotations:
              summary: Group billing has 20000 unfinished jobs
              description: Run `commitlog group describe` to see what it waits for, or start more workers.
      - alertname: CommitlogFailingJobs
        eval_time: 24m
        exp_alerts: []
      - alertname: CommitlogGroupBehind
        eval_time: 24m
        exp_alerts: []

  - name: one schedule is stuck across a change of its leader, and another is only seconds late
    interval: 1m
    input_series:
      - series: commitlog_schedule_overdue_seconds{job="a", instance="n1", log="orders"}
        values: 0+60x4 stale
      - series: commitlog_schedule_overdue_seconds{job="a", instance="n2", log="orders"}
        values: _x5 300+60x5 stale
      - series: commitlog_schedule_overdue_seconds{job="a", instance="n1", log="mails"}
        values: 5x12
    alert_rule_test:
      - alertname: CommitlogScheduleOverdue
        eval_time: 6m
        exp_alerts: []
      - alertname: CommitlogScheduleOverdue
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, log: orders }
            exp_annotations:
              summary: The schedule of orders is 8m 0s late
              description: Its entries are kept. Run `commitlog cluster status` to see what it waits for.
      - alertname: CommitlogScheduleOverdue
        eval_time: 12m
        exp_alerts: []

  - name: one node cannot archive, while another catches up despite some retries
    interval: 1m
    input_series:
      - series: commitlog_archive_failures_total{job="a", instance="n1"}
        values: 0+5x70
      - series: commitlog_archive_failures_total{job="a", instance="n2"}
        values: 0+1x70
      - series: commitlog_archive_uploaded_bytes_total{job="a", instance="n1"}
        values: 1000+0x70
      - series: commitlog_archive_uploaded_bytes_total{job="a", instance="n2"}
        values: 0+1000x70
      - series: commitlog_archive_backlog_bytes{job="a", instance="n1"}
        values: 5000000000+1000x70
      - series: commitlog_archive_backlog_bytes{job="a", instance="n2"}
        values: 9000000000-1000x70
    alert_rule_test:
      - alertname: CommitlogArchiveFailing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: Requests of n1 to the archive keep failing
              description: Records stay on the disks, and reads of archived ones may fail. See "The bucket is down".
      - alertname: CommitlogArchiveBacklog
        eval_time: 65m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: n1 does not catch up with archiving
              description: The disks may fill up. See "The bucket is down".

  - name: a disk is slow, another one is fast, and a third node is short of processor time
    interval: 1m
    input_series:
      - series: commitlog_fsync_duration_seconds_count{job="a", instance="n1"}
        values: 0+600x20
      - series: commitlog_fsync_duration_seconds_sum{job="a", instance="n1"}
        values: 0+12x20
      - series: commitlog_fsync_wait_seconds_sum{job="a", instance="n1"}
        values: 0+18x20
      - series: commitlog_fsync_duration_seconds_count{job="a", instance="n2"}
        values: 0+600x20
      - series: commitlog_fsync_duration_seconds_sum{job="a", instance="n2"}
        values: 0+3x20
      - series: commitlog_fsync_wait_seconds_sum{job="a", instance="n2"}
        values: 0+0x20
      - series: commitlog_fsync_duration_seconds_count{job="a", instance="n3"}
        values: 0+600x20
      - series: commitlog_fsync_duration_seconds_sum{job="a", instance="n3"}
        values: 0+60x20
      - series: commitlog_fsync_wait_seconds_sum{job="a", instance="n3"}
        values: 0+0x20
      - series: commitlog_processor_shortage_ratio{job="a", instance="n3"}
        values: 0.9x20
    alert_rule_test:
      - alertname: CommitlogDiskSlow
        eval_time: 9m
        exp_alerts: []
      - alertname: CommitlogDiskSlow
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: a, instance: n1 }
            exp_annotations:
              summary: An fsync on n1 takes 50ms on average
              description: Appends wait for it. Use a faster disk, or raise its limit of operations per second.
