# Alerts for a grid. BcmAlert passes on the alerts of bcm itself; the other rules cover only what
# bcm has no alert for. The tests are in alerts_test.yml.
groups:
  - name: bcm-alerts
    rules:
      - alert: BcmAlert
        # All managers report the same alerts, so max leaves one of each. A manager that is cut off
        # has an outdated view, and counts only if no manager knows a leader.
        expr: >
          max without (instance, job, silenced) (
            bcm_alerts{silenced="false", severity!="notice"}
            unless on (job, instance) (bcm_raft_has_leader == 0 and on (job) bcm_raft_has_leader == 1)
          )
        for: 3m # longer than the grace period for a reboot
        annotations:
          summary: "{{ $labels.kind }}{{ with $labels.object }}: {{ . }}{{ end }}"
          description: "Its cause and its remedy are in the console, and in the output of bcm alert list."

      - alert: BcmNoManagerAnswers
        expr: absent(up{job="bcm-manager"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "no manager answers scrapes"
          description: "Backups may have stopped, and the alerts of the grid are unknown. Check that the managers run, and that the token and the CA certificate of Prometheus are valid."

  - name: bcm-members
    rules:
      - alert: BcmMemberDown
        expr: up{job=~"bcm-.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes"
          description: "{{ $labels.instance }} ({{ $labels.job }}) has not responded for two minutes. Check that the process is running, and read its log."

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

      - alert: BcmReportsWait
        expr: bcm_agent_unreported > 0 and time() - bcm_agent_last_answer_timestamp_seconds > 600
        labels: {severity: warning}
        annotations:
          summary: "agent {{ $labels.instance }} can't report its results"
          description: "No manager has answered it for ten minutes. It keeps the results and reports them later."

  - name: bcm-checks
    rules:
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

  - name: bcm-requests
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
