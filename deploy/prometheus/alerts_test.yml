# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a manager is lost, then all
    interval: 1m
    input_series:
      - {series: 'up{job="bcm-manager",instance="m1"}', values: "1x10 0x10"}
      - {series: 'up{job="bcm-manager",instance="m2"}', values: "0x20"}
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
      - {alertname: BcmNoManagerAnswers, eval_time: 10m, exp_alerts: []}
      - alertname: BcmNoManagerAnswers
        eval_time: 14m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "no manager answers scrapes"
              description: "Backups may have stopped, and the alerts of the grid are unknown. Check that the managers run, and that the token and the CA certificate of Prometheus are valid."

  - name: a manager that is cut off counts only when no other has a leader
    interval: 1m
    input_series:
      - {series: 'bcm_raft_has_leader{job="bcm-manager",instance="m1"}', values: "0x20"}
      - {series: 'bcm_raft_has_leader{job="bcm-manager",instance="m2"}', values: "1x10 stale"}
      - {series: 'bcm_alerts{job="bcm-manager",instance="m1",kind="no_leader",severity="critical",silenced="false"}', values: "1x20"}
    alert_rule_test:
      - {alertname: BcmAlert, eval_time: 10m, exp_alerts: []}
      - alertname: BcmAlert
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, kind: no_leader}
            exp_annotations:
              summary: "no_leader"
              description: "Its cause and its remedy are in the console, and in the output of bcm alert list."

  - name: a node reboots
    interval: 1m
    input_series:
      - {series: 'bcm_alerts{job="bcm-manager",instance="m1",kind="node_offline",severity="critical",silenced="false"}', values: "1 1 1 stale"}
    alert_rule_test:
      - {alertname: BcmAlert, eval_time: 2m, exp_alerts: []}
      - {alertname: BcmAlert, eval_time: 4m, exp_alerts: []}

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

  - name: requests, logins and reports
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
