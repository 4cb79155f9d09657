# Alerts for a grid. All managers report the same metrics of the state, so the rules use max
# without (instance): there is one alert, whichever managers are scraped. The tests are in
# alerts_test.yml and alerts_days_test.yml.
groups:
  - name: bcm-members
    rules:
      - alert: BcmMemberDown
        expr: up{job=~"bcm-.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes"
          description: "{{ $labels.instance }} ({{ $labels.job }}) has not responded for two minutes. Check that the process is running, and read its log."

      - alert: BcmNoLeader
        expr: max(bcm_raft_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "the managers have no leader"
          description: "Nothing can be changed and no backup starts. Start managers until a majority is running; bcm operator raft list-peers shows which ones are missing."

      - alert: BcmNoFailureTolerance
        expr: max(bcm_raft_failure_tolerance) == 0 and max(bcm_raft_voters) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no further manager may fail"
          description: "If one more manager fails, nothing can be changed. Start the missing manager, or replace it."

      - alert: BcmSplitTerm
        expr: count(bcm_raft_is_leader == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "more than one manager claims to be the leader"
          description: "One of them is cut off from the others and can't change anything. Check the network between the managers."

      - alert: BcmManagerBehind
        expr: (scalar(max(bcm_raft_commit_index)) - bcm_raft_applied_index) > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "manager {{ $labels.instance }} is behind"
          description: "It has been behind the others for five minutes, now by {{ $value }} entries. Its disk or its network is too slow."

      - alert: BcmStateDiffers
        expr: sum by (manager) (bcm_raft_member_differs) >= scalar(max(bcm_raft_voters)) / 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the state of manager {{ $labels.manager }} differs from that of the others"
          description: "Its memory or its disk is faulty. Remove the manager, check its hardware, and let it join again with an empty directory."

      - alert: BcmClockAhead
        expr: min(bcm_clock_ahead_seconds) > 300
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "the cluster's time is in the future"
          description: "Schedules may skip backups. Correct the clocks of all managers, then run bcm operator clock confirm."

      - alert: BcmClockUnconfirmed
        expr: max(bcm_clock_unconfirmed) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the cluster's time has jumped, so nothing expires"
          description: "Check the date on the managers. If it is right, run bcm operator clock confirm."

      - alert: BcmNodeClockWrong
        expr: count by (node) (bcm_node_clock_offset_seconds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "the clock of {{ $labels.node }} differs from the others"
          description: "Set it, and keep it right with NTP. bcm operator clock show says by how much it differs."

      - alert: BcmManagerDiskFull
        expr: max by (manager) (bcm_manager_disk_full) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the disk of manager {{ $labels.manager }} is full"
          description: "It accepts no changes and counts as failed until space or inodes are free again. bcm alert list shows which of them is missing."

      - alert: BcmManagerDiskLow
        expr: max by (manager) (bcm_manager_disk_low) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the disk of manager {{ $labels.manager }} will soon be full"
          description: "It will soon stop accepting changes, because space or inodes are running out. bcm alert list shows which of them."

  - name: bcm-nodes
    rules:
      - alert: BcmNodeOffline
        expr: max without (instance, job) (bcm_node_up{mode!="maintenance"}) == 0 unless on (node) bcm_node_asleep unless on () max(bcm_raft_has_leader) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "node {{ $labels.node }} is offline"
          description: "Other nodes take over its work if they can. If you stopped the node on purpose, run: bcm node mode {{ $labels.node }} maintenance."

      - alert: BcmNoBackupManager
        expr: max without (instance, job) (bcm_nodes{role="backup-manager",status="online"}) == 0 and on () max(bcm_objects{noun="tasks"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "no backup manager is online"
          description: "No task can run. Start a backup manager."

      - alert: BcmStorageInodesLow
        expr: max without (instance, job) (bcm_storage_free_inodes{job="bcm-manager"}) / max without (instance, job) (bcm_storage_inodes{job="bcm-manager"} > 0) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "storage {{ $labels.node }} has {{ $value | humanizePercentage }} of its inodes left"
          description: "Without free inodes it can't store backups, even if there is free space. Delete small files on its disk, or move it to a file system with more inodes."

      - alert: BcmStorageFull
        expr: max without (instance, job) (bcm_storage_free_bytes{job="bcm-manager"}) / max without (instance, job) (bcm_storage_capacity_bytes{job="bcm-manager"} > 0) < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "storage {{ $labels.node }} has {{ $value | humanizePercentage }} of its space left"
          description: "Once it is full, its backups fail. Delete backups, keep fewer, or add a storage."

      - alert: BcmCertificateEnds
        expr: max without (instance, job, kind) (bcm_certificate_not_after_timestamp_seconds{kind!="https"}) - time() < 4 * 3600 and on (node) max by (node) (bcm_node_up) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.node }} was not renewed"
          description: "It expires in {{ $value | humanizeDuration }}. A node should renew its certificate long before. Check its log and its clock."

      - alert: BcmServerCertificateEnds
        # 14 days before the end, but only in the last quarter of the lifetime.
        expr: >
          max without (instance, job, kind) (bcm_certificate_not_after_timestamp_seconds{kind="https"}) - time() < 14 * 86400
          unless max without (instance, job, kind) (
            bcm_certificate_not_after_timestamp_seconds - time()
            >= (bcm_certificate_not_after_timestamp_seconds - bcm_certificate_not_before_timestamp_seconds) / 4
          )
          unless on (node) max by (node) (bcm_node_up) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the HTTPS certificate of {{ $labels.node }} was not renewed"
          description: "It expires in {{ $value | humanizeDuration }}. Replace an imported certificate with bcm cert import. The cluster renews its own certificates; bcm cert list --node {{ $labels.node }} shows why this failed."

      - alert: BcmExternalAuthorityFails
        expr: max without (instance, job) (bcm_acme_failures) > 0
        labels: {severity: warning}
        annotations:
          summary: "the managers got no new certificate from the external authority"
          description: "They keep the old certificate, or use their own. {{ $value }} attempts in a row have failed. bcm alert list shows why."

      - alert: BcmServerCertificateFails
        expr: max without (instance, job) (bcm_certificate_install_failures) > 0 unless on (node) max by (node) (bcm_node_up) == 0
        labels: {severity: warning}
        annotations:
          summary: "the new HTTPS certificate of {{ $labels.node }} could not be installed"
          description: "It keeps the old one. {{ $value }} attempts in a row have failed. bcm cert list --node {{ $labels.node }} and bcm cert show tell why."

      - alert: BcmStateCopyOverdue
        expr: time() - max without (instance, job) (bcm_state_copy_overdue_timestamp_seconds) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "the newest copy of the cluster's state is too old"
          description: "If all managers were lost now, recent changes would be lost too. bcm operator state-copies show tells why."

      - alert: BcmRehearsalFails
        expr: max without (instance, job) (bcm_rehearsal_failures) > 0
        labels: {severity: critical}
        annotations:
          summary: "the last rehearsal of a recovery failed"
          description: "The newest copy of the cluster's state can't be used to recover a manager. bcm operator state-copies show tells why."

      - alert: BcmRehearsalOverdue
        expr: time() - max without (instance, job) (bcm_rehearsal_overdue_timestamp_seconds) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the last rehearsal of a recovery is too long ago"
          description: "The copies of the cluster's state may be unusable. Start a rehearsal: bcm operator state-copies rehearse."

  - name: bcm-backups
    rules:
      - alert: BcmBackupTooOld
        expr: time() - max without (instance, job) (bcm_backup_overdue_timestamp_seconds) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "A backup of {{ $labels.client }} by task {{ $labels.task }} has been overdue for {{ $value | humanizeDuration }}"
          description: "The newest good backup is older than the task permits. Look at its last backups (bcm backup list --task {{ $labels.task }}), then run it: bcm task run {{ $labels.task }}."

      - alert: BcmBackupsFail
        expr: sum without (instance, job, status) (max without (instance, job) (increase(bcm_backups_finished_total{status="failed"}[1h]))) >= 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} backups failed within an hour"
          description: "bcm backup list --status failed --from 1h lists them, bcm backup show tells why."

      - alert: BcmQueueStands
        expr: max(bcm_backup_queue_length) - (max(bcm_backup_queue_asleep) or vector(0)) > 0 and max(bcm_backups{status="running"}) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} backups are waiting and none is running"
          description: "No backup manager accepts them: all are offline or draining, or the tasks may only run on others."

  - name: bcm-copies
    rules:
      - alert: BcmCopyMissing
        expr: max without (instance, job) (bcm_repository_copies_whole) < max without (instance, job) (bcm_repository_copies_wanted)
        for: 24h
        labels: {severity: warning}
        annotations:
          summary: "repository {{ $labels.repository }} has too few complete copies: {{ $value }}"
          description: "Copies have been missing for a day. bcm repository show {{ $labels.repository }} shows the state of each copy, bcm client explain why no other storage was chosen."

      - alert: BcmCopyFails
        expr: max without (instance, job) (bcm_copy_failures) >= 3
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "storage {{ $labels.node }} cannot copy or scrub repository {{ $labels.repository }}"
          description: "The last {{ $value }} attempts failed. bcm repository show {{ $labels.repository }} tells why."

      - alert: BcmStorageDamaged
        expr: max without (instance, job) (bcm_storage_lost_blobs{job="bcm-manager"}) > 0
        for: 1h
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} blobs on storage {{ $labels.node }} are damaged or missing"
          description: "No copy has replaced them within an hour. Check the disk of the storage; bcm repository list shows the affected repositories."

      - alert: BcmScrubOverdue
        expr: time() - max without (instance, job) (bcm_storage_scrubbed_timestamp_seconds) > 15 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} last checked repository {{ $labels.repository }} {{ $value | humanizeDuration }} ago"
          description: "Damaged data would not be noticed. bcm job list --kind scrub shows the last scrubs. They run weekly by default; if you chose a longer interval, raise the limit in this rule."

      - alert: BcmDrillOverdue
        expr: time() - max without (instance, job) (bcm_backup_last_restore_test_timestamp_seconds) > 15 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "the last restore drill of task {{ $labels.task }} of {{ $labels.client }} succeeded {{ $value | humanizeDuration }} ago"
          description: "bcm drill list shows the results of the last drills. They run weekly by default; if you chose a longer interval, raise the limit in this rule."

  - name: bcm-buckets
    rules:
      - alert: BcmBucketLocksEnding
        expr: max without (instance, job) (bcm_bucket_lock_end_timestamp_seconds) - time() < max without (instance, job) (bcm_bucket_lock_period_seconds) / 4
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "the locks in bucket {{ $labels.bucket }} are not being renewed"
          description: "Less than a quarter of the lock period is left. After that, anybody with the keys can delete the backups. Start or replace {{ $labels.node }}; bcm alert list shows the cause."

      - alert: BcmBucketTamperedWith
        expr: max without (instance, job) (bcm_bucket_tampered) == 1
        labels: {severity: critical}
        annotations:
          summary: "somebody else has changed objects in bucket {{ $labels.bucket }}"
          description: "Replace the keys and verify the repositories. bcm bucket show lists the changes, and bcm bucket acknowledge ends this alert."

      - alert: BcmBucketUnreachable
        expr: max without (instance, job) (bcm_bucket_reachable) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} can't reach bucket {{ $labels.bucket }}"
          description: "Backups and restores that need it wait. bcm bucket show tells why."

      - alert: BcmBucketCheckFails
        expr: max without (instance, job) (bcm_bucket_check_problems) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "bucket {{ $labels.bucket }} has failed its check"
          description: "Its backups may fail or be unsafe. bcm bucket show lists the problems."

      - alert: BcmBucketWithoutStorage
        expr: max without (instance, job) (bcm_bucket_has_storage) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "bucket {{ $labels.bucket }} has no storage"
          description: "Its backups can't be restored, and nobody renews their locks. Start an empty storage with the configuration of {{ $labels.node }}."

  - name: bcm-doors
    rules:
      - alert: BcmRequestsFail
        expr: sum(rate(bcm_http_requests_total{code=~"5.."}[5m])) / sum(rate(bcm_http_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests fail"
          description: "The managers have internal errors, or no leader. Their logs contain the failed requests."

      - alert: BcmLoginsRefused
        expr: sum(increase(bcm_logins_total{outcome!="ok"}[10m])) > 50
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanize }} logins were refused in ten minutes"
          description: "Somebody may be guessing passwords, or a program uses an old one."

      - alert: BcmReportsWait
        expr: bcm_agent_unreported > 0 and time() - bcm_agent_last_answer_timestamp_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "agent {{ $labels.instance }} can't report its results"
          description: "No manager has answered it for ten minutes. It keeps the results and reports them later."

  - name: bcm-servers
    rules:
      - alert: BcmSyncFails
        expr: max without (instance, job) (bcm_sync_failures) >= 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "SEP sesam server {{ $labels.node }} can't be synchronised"
          description: "{{ $value }} attempts in a row have failed. bcm sync status tells why."

      - alert: BcmSyncDrift
        expr: max without (instance, job) (bcm_sync_drift) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} object{{ if ne $value 1.0 }}s{{ end }} of SEP sesam server {{ $labels.node }} differ{{ if eq $value 1.0 }}s{{ end }} from the cluster's configuration"
          description: "Its users, groups or access lists have differed from the cluster's configuration for 15 minutes. bcm sync diff {{ $labels.node }} shows the differences."
