# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a manager is lost
    interval: 1m
    input_series:
      - {series: 'up{job="bcm-manager",instance="m1"}', values: "1x20"}
      - {series: 'up{job="bcm-manager",instance="m2"}', values: "0x20"}
      - {series: 'bcm_raft_has_leader{job="bcm-manager",instance="m1"}', values: "1x20"}
      - {series: 'bcm_raft_failure_tolerance{job="bcm-manager",instance="m1"}', values: "0x20"}
      - {series: 'bcm_raft_voters{job="bcm-manager",instance="m1"}', values: "3x20"}
    alert_rule_test:
      - alertname: BcmMemberDown
        eval_time: 1m
        exp_alerts: []
      - alertname: BcmMemberDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: bcm-manager, instance: m2}
            exp_annotations:
              summary: "m2 does not answer scrapes"
              description: "m2 (bcm-manager) has not responded for two minutes. Check that the process is running, and read its log."
      - alertname: BcmNoFailureTolerance
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "no further manager may fail"
              description: "If one more manager fails, nothing can be changed. Start the missing manager, or replace it."
      - alertname: BcmNoLeader
        eval_time: 10m
        exp_alerts: []

  - name: the state of one manager is damaged
    interval: 1m
    input_series:
      - {series: 'bcm_raft_voters{instance="m1"}', values: "3x20"}
      - {series: 'bcm_raft_member_differs{instance="m1",manager="m2"}', values: "0x20"}
      - {series: 'bcm_raft_member_differs{instance="m1",manager="m3"}', values: "1x20"}
      - {series: 'bcm_raft_member_differs{instance="m2",manager="m1"}', values: "0x20"}
      - {series: 'bcm_raft_member_differs{instance="m2",manager="m3"}', values: "1x20"}
      - {series: 'bcm_raft_member_differs{instance="m3",manager="m1"}', values: "1x20"}
      - {series: 'bcm_raft_member_differs{instance="m3",manager="m2"}', values: "1x20"}
    alert_rule_test:
      - alertname: BcmStateDiffers
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, manager: m3}
            exp_annotations:
              summary: "the state of manager m3 differs from that of the others"
              description: "Its memory or its disk is faulty. Remove the manager, check its hardware, and let it join again with an empty directory."

  - name: the disk of a manager fills up
    interval: 1m
    input_series:
      - {series: 'bcm_manager_disk_low{instance="m1",manager="m2"}', values: "1x20 0x20"}
      - {series: 'bcm_manager_disk_low{instance="m2",manager="m2"}', values: "1x20 0x20"}
      - {series: 'bcm_manager_disk_full{instance="m1",manager="m2"}', values: "0x20 1x20"}
      - {series: 'bcm_manager_disk_full{instance="m1",manager="m1"}', values: "0x40"}
    alert_rule_test:
      - {alertname: BcmManagerDiskFull, eval_time: 15m, exp_alerts: []}
      - alertname: BcmManagerDiskLow
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, manager: m2}
            exp_annotations:
              summary: "the disk of manager m2 will soon be full"
              description: "It will soon stop accepting changes, because space or inodes are running out. bcm alert list shows which of them."
      - alertname: BcmManagerDiskFull
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical, manager: m2}
            exp_annotations:
              summary: "the disk of manager m2 is full"
              description: "It accepts no changes and counts as failed until space or inodes are free again. bcm alert list shows which of them is missing."

  - name: a clock was ahead for a while
    interval: 1m
    input_series:
      - {series: 'bcm_clock_unconfirmed{instance="m1"}', values: "1x10 0x10"}
      - {series: 'bcm_node_clock_offset_seconds{instance="m1",node="m1"}', values: "7200x10 stale"}
      - {series: 'bcm_clock_ahead_seconds{instance="m1"}', values: "0x10 7200x10"}
    alert_rule_test:
      - {alertname: BcmClockAhead, eval_time: 8m, exp_alerts: []}
      - alertname: BcmClockUnconfirmed
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "the cluster's time has jumped, so nothing expires"
              description: "Check the date on the managers. If it is right, run bcm operator clock confirm."
      - alertname: BcmNodeClockWrong
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: warning, node: m1}
            exp_annotations:
              summary: "the clock of m1 differs from the others"
              description: "Set it, and keep it right with NTP. bcm operator clock show says by how much it differs."
      - alertname: BcmClockAhead
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "the cluster's time is in the future"
              description: "Schedules may skip backups. Correct the clocks of all managers, then run bcm operator clock confirm."

  - name: one manager that sees no leader is not the cluster
    interval: 1m
    input_series:
      - {series: 'bcm_raft_has_leader{instance="m1"}', values: "1x5 0x10"}
      - {series: 'bcm_raft_has_leader{instance="m2"}', values: "0x20"}
    alert_rule_test:
      - {alertname: BcmNoLeader, eval_time: 4m, exp_alerts: []}
      - alertname: BcmNoLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "the managers have no leader"
              description: "Nothing can be changed and no backup starts. Start managers until a majority is running; bcm operator raft list-peers shows which ones are missing."

  - name: a single manager has no tolerance to lose
    interval: 1m
    input_series:
      - {series: 'bcm_raft_failure_tolerance{instance="m1"}', values: "0x20"}
      - {series: 'bcm_raft_voters{instance="m1"}', values: "1x20"}
    alert_rule_test:
      - {alertname: BcmNoFailureTolerance, eval_time: 15m, exp_alerts: []}

  - name: two leaders, and one behind
    interval: 1m
    input_series:
      - {series: 'bcm_raft_is_leader{instance="m1"}', values: "1x20"}
      - {series: 'bcm_raft_is_leader{instance="m2"}', values: "1x20"}
      - {series: 'bcm_raft_commit_index{instance="m1"}', values: "5000x20"}
      - {series: 'bcm_raft_applied_index{instance="m1"}', values: "5000x20"}
      - {series: 'bcm_raft_applied_index{instance="m2"}', values: "100x20"}
    alert_rule_test:
      - alertname: BcmSplitTerm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "more than one manager claims to be the leader"
              description: "One of them is cut off from the others and can't change anything. Check the network between the managers."
      - alertname: BcmManagerBehind
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: m2}
            exp_annotations:
              summary: "manager m2 is behind"
              description: "It has been behind the others for five minutes, now by 4900 entries. Its disk or its network is too slow."

  - name: nodes
    interval: 1m
    input_series:
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="b1",mode="active"}', values: "0x20"}
      - {series: 'bcm_node_up{instance="m2",job="bcm-manager",node="b1",mode="active"}', values: "0x20"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="b2",mode="maintenance"}', values: "0x20"}
      - {series: 'bcm_nodes{instance="m1",job="bcm-manager",role="backup-manager",status="online"}', values: "0x20"}
      - {series: 'bcm_objects{instance="m1",job="bcm-manager",noun="tasks"}', values: "3x20"}
      - {series: 'bcm_storage_free_bytes{instance="m1",job="bcm-manager",node="s1"}', values: "5x20"}
      - {series: 'bcm_storage_capacity_bytes{instance="m1",job="bcm-manager",node="s1"}', values: "100x20"}
      - {series: 'bcm_storage_free_bytes{instance="m1",job="bcm-manager",node="s2"}', values: "0x20"}
      - {series: 'bcm_storage_capacity_bytes{instance="m1",job="bcm-manager",node="s2"}', values: "0x20"}
    alert_rule_test:
      - alertname: BcmNodeOffline
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, node: b1, mode: active}
            exp_annotations:
              summary: "node b1 is offline"
              description: "Other nodes take over its work if they can. If you stopped the node on purpose, run: bcm node mode b1 maintenance."
      - alertname: BcmNoBackupManager
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, role: backup-manager, status: online}
            exp_annotations:
              summary: "no backup manager is online"
              description: "No task can run. Start a backup manager."
      - alertname: BcmStorageFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, node: s1}
            exp_annotations:
              summary: "storage s1 has 5% of its space left"
              description: "Once it is full, its backups fail. Delete backups, keep fewer, or add a storage."

  - name: certificates of nodes that are there
    interval: 1m
    input_series:
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="b1",kind="member"}', values: "8100x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="b2",kind="member"}', values: "8100x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="b3",kind="member"}', values: "90000x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="v1",kind="https"}', values: "864900x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="v2",kind="https"}', values: "2592000x30"}
      - {series: 'bcm_certificate_not_before_timestamp_seconds{instance="m1",job="bcm-manager",node="v1",kind="https"}', values: "-6911100x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="six-days",kind="https"}', values: "518400x30"}
      - {series: 'bcm_certificate_not_before_timestamp_seconds{instance="m1",job="bcm-manager",node="six-days",kind="https"}', values: "0x30"}
      - {series: 'bcm_certificate_install_failures{instance="m1",job="bcm-manager",node="v1"}', values: "2x30"}
      - {series: 'bcm_certificate_install_failures{instance="m1",job="bcm-manager",node="v2"}', values: "0x30"}
      - {series: 'bcm_acme_failures{instance="m1",job="bcm-manager"}', values: "3x30"}
      - {series: 'bcm_acme_failures{instance="m2",job="bcm-manager"}', values: "3x30"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="v1",mode="active"}', values: "1x30"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="b1",mode="active"}', values: "1x30"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="b2",mode="active"}', values: "0x30"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="b3",mode="active"}', values: "1x30"}
    alert_rule_test:
      - alertname: BcmCertificateEnds
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, node: b1}
            exp_annotations:
              summary: "the certificate of b1 was not renewed"
              description: "It expires in 2h 0m 0s. A node should renew its certificate long before. Check its log and its clock."
      - alertname: BcmServerCertificateEnds
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, node: v1}
            exp_annotations:
              summary: "the HTTPS certificate of v1 was not renewed"
              description: "It expires in 10d 0h 0m 0s. Replace an imported certificate with bcm cert import. The cluster renews its own certificates; bcm cert list --node v1 shows why this failed."
      - alertname: BcmExternalAuthorityFails
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "the managers got no new certificate from the external authority"
              description: "They keep the old certificate, or use their own. 3 attempts in a row have failed. bcm alert list shows why."
      - alertname: BcmServerCertificateFails
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, node: v1}
            exp_annotations:
              summary: "the new HTTPS certificate of v1 could not be installed"
              description: "It keeps the old one. 2 attempts in a row have failed. bcm cert list --node v1 and bcm cert show tell why."

  - name: backups
    interval: 1m
    input_series:
      - {series: 'bcm_backup_overdue_timestamp_seconds{instance="m1",job="bcm-manager",client="c1",task="t1"}', values: "3600x130"}
      - {series: 'bcm_backup_overdue_timestamp_seconds{instance="m2",job="bcm-manager",client="c1",task="t1"}', values: "3600x130"}
      - {series: 'bcm_backup_overdue_timestamp_seconds{instance="m1",job="bcm-manager",client="c1",task="t2"}', values: "700000x130"}
      - {series: 'bcm_backups_finished_total{instance="m1",job="bcm-manager",status="failed"}', values: "0x100 3x30"}
      - {series: 'bcm_backups_finished_total{instance="m2",job="bcm-manager",status="failed"}', values: "0x100 3x30"}
      - {series: 'bcm_backup_queue_length{instance="m1",job="bcm-manager"}', values: "2x130"}
      - {series: 'bcm_backups{instance="m1",job="bcm-manager",status="running"}', values: "0x130"}
    alert_rule_test:
      - {alertname: BcmBackupTooOld, eval_time: 50m, exp_alerts: []}
      - alertname: BcmBackupTooOld
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: critical, client: c1, task: t1}
            exp_annotations:
              summary: "A backup of c1 by task t1 has been overdue for 1h 0m 0s"
              description: "The newest good backup is older than the task permits. Look at its last backups (bcm backup list --task t1), then run it: bcm task run t1."
      - {alertname: BcmBackupsFail, eval_time: 50m, exp_alerts: []}
      - alertname: BcmBackupsFail
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "3 backups failed within an hour"
              description: "bcm backup list --status failed --from 1h lists them, bcm backup show tells why."
      - alertname: BcmQueueStands
        eval_time: 1h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "2 backups are waiting and none is running"
              description: "No backup manager accepts them: all are offline or draining, or the tasks may only run on others."

  - name: a laptop sleeps, and a server is off
    interval: 1m
    input_series:
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="laptop",mode="active"}', values: "0x30"}
      - {series: 'bcm_node_asleep{instance="m1",job="bcm-manager",node="laptop"}', values: "1x30"}
      - {series: 'bcm_backup_queue_length{instance="m1",job="bcm-manager"}', values: "1x30"}
      - {series: 'bcm_backup_queue_asleep{instance="m1",job="bcm-manager"}', values: "1x30"}
      - {series: 'bcm_backups{instance="m1",job="bcm-manager",status="running"}', values: "0x30"}
      - {series: 'bcm_node_up{instance="m1",job="bcm-manager",node="v1",mode="maintenance"}', values: "0x30"}
      - {series: 'bcm_certificate_not_after_timestamp_seconds{instance="m1",job="bcm-manager",node="v1",kind="https"}', values: "1x30"}
    alert_rule_test:
      - {alertname: BcmNodeOffline, eval_time: 25m, exp_alerts: []}
      - {alertname: BcmQueueStands, eval_time: 25m, exp_alerts: []}
      - {alertname: BcmServerCertificateEnds, eval_time: 25m, exp_alerts: []}

  - name: doors
    interval: 1m
    input_series:
      - {series: 'bcm_http_requests_total{instance="m1",code="200",method="GET",route="/v1/nodes"}', values: "0+80x30"}
      - {series: 'bcm_http_requests_total{instance="m1",code="503",method="GET",route="/v1/nodes"}', values: "0+20x30"}
      - {series: 'bcm_logins_total{instance="m1",outcome="refused"}', values: "0+10x30"}
      - {series: 'bcm_agent_unreported{instance="b1"}', values: "2x30"}
      - {series: 'bcm_agent_last_answer_timestamp_seconds{instance="b1"}', values: "0x30"}
    alert_rule_test:
      - alertname: BcmRequestsFail
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "20% of the requests fail"
              description: "The managers have internal errors, or no leader. Their logs contain the failed requests."
      - alertname: BcmLoginsRefused
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "100 logins were refused in ten minutes"
              description: "Somebody may be guessing passwords, or a program uses an old one."
      - alertname: BcmReportsWait
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: b1}
            exp_annotations:
              summary: "agent b1 can't report its results"
              description: "No manager has answered it for ten minutes. It keeps the results and reports them later."

  - name: copies that fail or are damaged
    interval: 4m
    input_series:
      - {series: 'bcm_copy_failures{instance="m1",job="bcm-manager",repository="web",node="s1"}', values: "2x60"}
      - {series: 'bcm_copy_failures{instance="m1",job="bcm-manager",repository="web",node="s2"}', values: "4x60"}
      - {series: 'bcm_storage_lost_blobs{instance="m1",job="bcm-manager",node="s1"}', values: "0x60"}
      - {series: 'bcm_storage_lost_blobs{instance="m1",job="bcm-manager",node="s2"}', values: "0 3x60"}
      - {series: 'bcm_storage_lost_blobs{instance="s2",job="bcm-agent",node="s2"}', values: "9x60"}
    alert_rule_test:
      - alertname: BcmCopyFails
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, repository: web, node: s2}
            exp_annotations:
              summary: "storage s2 cannot copy or scrub repository web"
              description: "The last 4 attempts failed. bcm repository show web tells why."
      - {alertname: BcmStorageDamaged, eval_time: 1h, exp_alerts: []}
      - alertname: BcmStorageDamaged
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: critical, node: s2}
            exp_annotations:
              summary: "3 blobs on storage s2 are damaged or missing"
              description: "No copy has replaced them within an hour. Check the disk of the storage; bcm repository list shows the affected repositories."

  - name: scrubs and drills that are overdue
    interval: 4m
    input_series:
      - {series: 'bcm_storage_scrubbed_timestamp_seconds{instance="m1",job="bcm-manager",repository="web",node="s1"}', values: "-1382400x40"}
      - {series: 'bcm_storage_scrubbed_timestamp_seconds{instance="m1",job="bcm-manager",repository="web",node="s2"}', values: "-1200000x40"}
      - {series: 'bcm_backup_last_restore_test_timestamp_seconds{instance="m1",job="bcm-manager",client="c1",task="web"}', values: "-1382400x40"}
      - {series: 'bcm_backup_last_restore_test_timestamp_seconds{instance="m2",job="bcm-manager",client="c1",task="db"}', values: "-1200000x40"}
    alert_rule_test:
      - {alertname: BcmScrubOverdue, eval_time: 50m, exp_alerts: []}
      - alertname: BcmScrubOverdue
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, repository: web, node: s1}
            exp_annotations:
              summary: "s1 last checked repository web 16d 2h 0m 0s ago"
              description: "Damaged data would not be noticed. bcm job list --kind scrub shows the last scrubs. They run weekly by default; if you chose a longer interval, raise the limit in this rule."
      - {alertname: BcmDrillOverdue, eval_time: 50m, exp_alerts: []}
      - alertname: BcmDrillOverdue
        eval_time: 2h
        exp_alerts:
          - exp_labels: {severity: warning, client: c1, task: web}
            exp_annotations:
              summary: "the last restore drill of task web of c1 succeeded 16d 2h 0m 0s ago"
              description: "bcm drill list shows the results of the last drills. They run weekly by default; if you chose a longer interval, raise the limit in this rule."

  - name: servers that are not in step
    interval: 1m
    input_series:
      - {series: 'bcm_sync_failures{instance="m1",job="bcm-manager",node="sesam-1"}', values: "0 4x60"}
      - {series: 'bcm_sync_failures{instance="m1",job="bcm-manager",node="sesam-2"}', values: "1x60"}
      - {series: 'bcm_sync_drift{instance="m1",job="bcm-manager",node="sesam-1"}', values: "0x60"}
      - {series: 'bcm_sync_drift{instance="m1",job="bcm-manager",node="sesam-2"}', values: "2x60"}
      - {series: 'bcm_sync_drift{instance="m2",job="bcm-manager",node="sesam-2"}', values: "3x60"}
    alert_rule_test:
      - {alertname: BcmSyncFails, eval_time: 3m, exp_alerts: []}
      - alertname: BcmSyncFails
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, node: sesam-1}
            exp_annotations:
              summary: "SEP sesam server sesam-1 can't be synchronised"
              description: "4 attempts in a row have failed. bcm sync status tells why."
      - alertname: BcmSyncDrift
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, node: sesam-2}
            exp_annotations:
              summary: "3 objects of SEP sesam server sesam-2 differ from the cluster's configuration"
              description: "Its users, groups or access lists have differed from the cluster's configuration for 15 minutes. bcm sync diff sesam-2 shows the differences."

  - name: copies of the state
    interval: 1m
    input_series:
      - {series: 'bcm_state_copy_overdue_timestamp_seconds{instance="m1",job="bcm-manager"}', values: "600x60"}
      - {series: 'bcm_state_copy_overdue_timestamp_seconds{instance="m2",job="bcm-manager"}', values: "600x60"}
      - {series: 'bcm_rehearsal_overdue_timestamp_seconds{instance="m1",job="bcm-manager"}', values: "1200x60"}
      - {series: 'bcm_rehearsal_failures{instance="m1",job="bcm-manager"}', values: "0x30 1x30"}
    alert_rule_test:
      - {alertname: BcmStateCopyOverdue, eval_time: 9m, exp_alerts: []}
      - alertname: BcmStateCopyOverdue
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "the newest copy of the cluster's state is too old"
              description: "If all managers were lost now, recent changes would be lost too. bcm operator state-copies show tells why."
      - {alertname: BcmRehearsalOverdue, eval_time: 20m, exp_alerts: []}
      - alertname: BcmRehearsalOverdue
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "the last rehearsal of a recovery is too long ago"
              description: "The copies of the cluster's state may be unusable. Start a rehearsal: bcm operator state-copies rehearse."
      - {alertname: BcmRehearsalFails, eval_time: 20m, exp_alerts: []}
      - alertname: BcmRehearsalFails
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "the last rehearsal of a recovery failed"
              description: "The newest copy of the cluster's state can't be used to recover a manager. bcm operator state-copies show tells why."

  - name: buckets
    interval: 1m
    input_series:
      - {series: 'bcm_bucket_lock_end_timestamp_seconds{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "4800x40"}
      - {series: 'bcm_bucket_lock_end_timestamp_seconds{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "4800x40"}
      - {series: 'bcm_bucket_lock_period_seconds{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "14400x40"}
      - {series: 'bcm_bucket_lock_period_seconds{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "4000x40"}
      - {series: 'bcm_bucket_tampered{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "0x15 1x25"}
      - {series: 'bcm_bucket_tampered{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "0x40"}
      - {series: 'bcm_bucket_reachable{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "1x15 0x25"}
      - {series: 'bcm_bucket_reachable{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "1x40"}
      - {series: 'bcm_bucket_check_problems{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "0x15 2x25"}
      - {series: 'bcm_bucket_check_problems{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "0x40"}
      - {series: 'bcm_bucket_has_storage{instance="m1",job="bcm-manager",bucket="bad",node="s1"}', values: "1x15 0x25"}
      - {series: 'bcm_bucket_has_storage{instance="m1",job="bcm-manager",bucket="good",node="s2"}', values: "1x40"}
    alert_rule_test:
      - {alertname: BcmBucketLocksEnding, eval_time: 15m, exp_alerts: []}
      - alertname: BcmBucketLocksEnding
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, bucket: bad, node: s1}
            exp_annotations:
              summary: "the locks in bucket bad are not being renewed"
              description: "Less than a quarter of the lock period is left. After that, anybody with the keys can delete the backups. Start or replace s1; bcm alert list shows the cause."
      - {alertname: BcmBucketTamperedWith, eval_time: 15m, exp_alerts: []}
      - alertname: BcmBucketTamperedWith
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, bucket: bad, node: s1}
            exp_annotations:
              summary: "somebody else has changed objects in bucket bad"
              description: "Replace the keys and verify the repositories. bcm bucket show lists the changes, and bcm bucket acknowledge ends this alert."
      - {alertname: BcmBucketUnreachable, eval_time: 15m, exp_alerts: []}
      - alertname: BcmBucketUnreachable
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, bucket: bad, node: s1}
            exp_annotations:
              summary: "s1 can't reach bucket bad"
              description: "Backups and restores that need it wait. bcm bucket show tells why."
      - {alertname: BcmBucketCheckFails, eval_time: 15m, exp_alerts: []}
      - alertname: BcmBucketCheckFails
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, bucket: bad, node: s1}
            exp_annotations:
              summary: "bucket bad has failed its check"
              description: "Its backups may fail or be unsafe. bcm bucket show lists the problems."
      - {alertname: BcmBucketWithoutStorage, eval_time: 15m, exp_alerts: []}
      - alertname: BcmBucketWithoutStorage
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, bucket: bad, node: s1}
            exp_annotations:
              summary: "bucket bad has no storage"
              description: "Its backups can't be restored, and nobody renews their locks. Start an empty storage with the configuration of s1."
