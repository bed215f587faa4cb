# promtool test rules deploy/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: A healthy cluster raises no alerts
    interval: 30s
    input_series:
      - { series: 'up{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_running{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_cluster_health{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_leader_changes_total{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_disk_has_free_space{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_disk_free_bytes{job="ordo", instance="a"}', values: "9e9-1000x200" }
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="memory"}', values: "69x200" }
      - { series: 'ordo_sequences_suspended{job="ordo", instance="a"}', values: "0x200" }
      - { series: 'ordo_new_names_suspended{job="ordo", instance="a"}', values: "0x200" }
      - { series: 'ordo_build_info{job="ordo", instance="a", version="1"}', values: "1x200" }
      - { series: 'ordo_build_info{job="ordo", instance="b", version="1"}', values: "1x200" }
      - { series: 'ordo_request_duration_seconds_count{job="ordo", instance="a", operation="next"}', values: "0+10000x200" }
      - { series: 'ordo_request_duration_seconds_count{job="ordo", instance="a", operation="next", error_type="unavailable"}', values: "0+99x200" }
      - { series: 'ordo_flush_duration_seconds_bucket{job="ordo", instance="a", le="0.1"}', values: "0+1000x200" }
      - { series: 'ordo_flush_duration_seconds_bucket{job="ordo", instance="a", le="+Inf"}', values: "0+1000x200" }
      - { series: 'ordo_certificate_expiry_seconds{job="ordo", instance="a"}', values: "1300000x200" }
      - { series: 'ordo_issuers_failing{job="ordo", instance="a"}', values: "0x172 1x8 0x20" }
    alert_rule_test:
      - { alertname: OrdoUnavailable, eval_time: 90m }
      - { alertname: OrdoMemberDown, eval_time: 90m }
      - { alertname: OrdoLeaderChanges, eval_time: 90m }
      - { alertname: OrdoRequestsFail, eval_time: 90m }
      - { alertname: OrdoSequencesSuspended, eval_time: 90m }
      - { alertname: OrdoNewNamesSuspended, eval_time: 90m }
      - { alertname: OrdoDiskFull, eval_time: 90m }
      - { alertname: OrdoDiskFilling, eval_time: 90m }
      - { alertname: OrdoFlushSlow, eval_time: 90m }
      - { alertname: OrdoDegraded, eval_time: 90m }
      - { alertname: OrdoQuotaAlmostUsed, eval_time: 90m }
      - { alertname: OrdoCertificateExpires, eval_time: 90m }
      - { alertname: OrdoIssuerFailing, eval_time: 90m }
      - { alertname: OrdoVersionMismatch, eval_time: 90m }

  - name: Each failure raises its alert
    interval: 30s
    input_series:
      - { series: 'up{job="ordo", instance="b"}', values: "0x200" }
      - { series: 'ordo_cluster_health{job="ordo", instance="a"}', values: "3x200" }
      - { series: 'ordo_cluster_health{job="ordo-2", instance="c"}', values: "2x200" }
      - { series: 'ordo_cluster_health{job="ordo-2", instance="cut-off"}', values: "3x200" }
      - { series: 'ordo_leader_changes_total{job="ordo", instance="a"}', values: "0+1x200" }
      - { series: 'ordo_disk_has_free_space{job="ordo", instance="a"}', values: "0x200" }
      - { series: 'ordo_disk_free_bytes{job="ordo", instance="a"}', values: "15e9-50e6x200" }
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="memory"}', values: "90x200" }
      - { series: 'ordo_sequences_suspended{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_new_names_suspended{job="ordo", instance="a"}', values: "1x200" }
      - { series: 'ordo_request_duration_seconds_count{job="ordo", instance="a", operation="next"}', values: "0+1000x200" }
      - { series: 'ordo_request_duration_seconds_count{job="ordo", instance="a", operation="next", error_type="outcome-unknown"}', values: "0+20x200" }
      - { series: 'ordo_flush_duration_seconds_bucket{job="ordo", instance="a", le="0.1"}', values: "0+900x200" }
      - { series: 'ordo_flush_duration_seconds_bucket{job="ordo", instance="a", le="0.25"}', values: "0+1000x200" }
      - { series: 'ordo_flush_duration_seconds_bucket{job="ordo", instance="a", le="+Inf"}', values: "0+1000x200" }
      - { series: 'ordo_certificate_expiry_seconds{job="ordo", instance="a"}', values: "864000x200" }
      - { series: 'ordo_issuers_failing{job="ordo", instance="a"}', values: "1x200" }
    promql_expr_test:
      - expr: sort_desc(count by (alertname, severity) (ALERTS{alertstate="firing"}))
        eval_time: 90m
        exp_samples:
          - { labels: '{alertname="OrdoUnavailable", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoMemberDown", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoLeaderChanges", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoRequestsFail", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoSequencesSuspended", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoNewNamesSuspended", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoDiskFull", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoDiskFilling", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoFlushSlow", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoDegraded", severity="page"}', value: 1 }
          - { labels: '{alertname="OrdoQuotaAlmostUsed", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoCertificateExpires", severity="ticket"}', value: 1 }
          - { labels: '{alertname="OrdoIssuerFailing", severity="ticket"}', value: 1 }

  - name: A slow or absent standby raises only its own alert
    interval: 30s
    input_series:
      - { series: 'ordo_learner_lag_seconds{job="ordo-slow", instance="a"}', values: "45x40" }
      - { series: 'ordo_disk_has_free_space{job="ordo-slow", instance="d", standby="true"}', values: "0x40" }
      - { series: 'ordo_cluster_health{job="ordo-slow", instance="a"}', values: "1x40" }
      - { series: 'ordo_cluster_health{job="ordo-slow", instance="d", standby="true"}', values: "3x40" }
      - { series: 'ordo_learner_lag_seconds{job="ordo-absent", instance="a"}', values: "0+30x40" }
      - { series: 'up{job="ordo-absent", instance="d", standby="true"}', values: "0x40" }
      - { series: 'ordo_learner_lag_seconds{job="ordo", instance="a"}', values: "1 31 61 1x37" }
      - { series: 'ordo_cluster_health{job="ordo", instance="a"}', values: "1x40" }
      - { series: 'ordo_learner_lag_seconds{job="ordo", instance="cut-off"}', values: "0+30x40" }
      - { series: 'ordo_cluster_health{job="ordo", instance="cut-off"}', values: "3x40" }
    promql_expr_test:
      - expr: count by (alertname, job) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="OrdoStandbyLagging", job="ordo-slow"}', value: 1 }
          - { labels: '{alertname="OrdoStandbyLagging", job="ordo-absent"}', value: 1 }

  - name: A member that keeps restarting raises an alert, but a single restart does not
    interval: 30s
    input_series:
      - { series: 'up{job="ordo", instance="outgrown"}', values: "1 0 1 0 1 0 1 0 1 0 1 0 1" }
      - { series: 'up{job="ordo", instance="upgraded"}', values: "1x5 0 0 1x4" }
    promql_expr_test:
      - expr: count by (instance) (count_over_time(ALERTS{alertname="OrdoMemberDown", alertstate="firing"}[6m]))
        eval_time: 6m
        exp_samples: [{ labels: '{instance="outgrown"}', value: 1 }]

  - name: A full quota raises one alert for all members, which names the quota and its scope
    interval: 1m
    input_series:
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="leases"}', values: "80x20" }
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="memory", scope="user"}', values: "91.2x20" }
      - { series: 'ordo_quota_used_percent{job="ordo", instance="b", quota="memory", scope="user"}', values: "91.1x20" }
    alert_rule_test:
      - alertname: OrdoQuotaAlmostUsed
        eval_time: 15m
        exp_alerts:
          - exp_labels: { job: ordo, quota: leases, severity: ticket }
            exp_annotations:
              summary: "The quota leases of cluster ordo is 80% used. Requests that need more may soon be rejected."
              action: "Run 'ordo cluster quotas' as an admin. It shows what uses the quota, and how to free it."
          - exp_labels: { job: ordo, quota: memory, scope: user, severity: ticket }
            exp_annotations:
              summary: "The quota memory of a user in cluster ordo is 91% used. Requests that need more may soon be rejected."
              action: "Run 'ordo cluster quotas' as an admin. It shows what uses the quota, and how to free it."

  - name: A failing consumer raises each alert once for all members, until it recovers
    interval: 1m
    input_series:
      - { series: 'ordo_consumer_lag_age_seconds{job="ordo", instance="a", topic="orders", consumer="billing"}', values: "900x10 0x5" }
      - { series: 'ordo_consumer_lag_age_seconds{job="ordo", instance="b", topic="orders", consumer="billing"}', values: "900x10 0x5" }
      - { series: 'ordo_consumer_lag_age_seconds{job="ordo", instance="a", topic="orders", consumer="mailer"}', values: "600x10 0x5" }
      - { series: 'ordo_consumer_lag_age_seconds{job="ordo", instance="stale", topic="orders", consumer="mailer"}', values: "9000x10 0x5" }
      - { series: 'ordo_consumer_trimmed{job="ordo", instance="a", topic="orders", consumer="billing"}', values: "7x10 0x5" }
      - { series: 'ordo_consumer_trimmed{job="ordo", instance="b", topic="orders", consumer="billing"}', values: "7x10 0x5" }
      - { series: 'ordo_consumer_trimmed{job="ordo", instance="a", topic="orders", consumer="mailer"}', values: "0x10 0x5" }
      - { series: 'ordo_consumer_dead_letters{job="ordo", instance="a", topic="orders", consumer="billing"}', values: "2x10 0x5" }
      - { series: 'ordo_consumer_dead_letters{job="ordo", instance="b", topic="orders", consumer="billing"}', values: "2x10 0x5" }
      - { series: 'ordo_consumer_dead_letters{job="ordo", instance="a", topic="orders", consumer="mailer"}', values: "0x10 0x5" }
    alert_rule_test:
      - alertname: OrdoConsumerLagging
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: ordo, topic: orders, consumer: billing, severity: ticket }
            exp_annotations:
              summary: "Consumer billing of topic orders in cluster ordo is 15m 0s behind."
              action: "Find it with 'ordo consumer list', and see its last error with 'ordo consumer get TOPIC CONSUMER'."
      - { alertname: OrdoConsumerLagging, eval_time: 12m }
      - alertname: OrdoConsumerBlocked
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: ordo, topic: orders, consumer: billing, severity: ticket }
            exp_annotations:
              summary: "Consumer billing of topic orders in cluster ordo is blocked by 7 trimmed messages."
              action: "Find it with 'ordo consumer list'. To accept the loss, run 'ordo consumer update TOPIC CONSUMER --oldest'."
      - { alertname: OrdoConsumerBlocked, eval_time: 12m }
      - alertname: OrdoConsumerHasDeadLetters
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: ordo, topic: orders, consumer: billing, severity: ticket }
            exp_annotations:
              summary: "Consumer billing of topic orders in cluster ordo has 2 dead letters."
              action: "Find it with 'ordo consumer list', read the errors in the console, and fix the handler. Then run 'ordo consumer replay TOPIC CONSUMER'."
      - { alertname: OrdoConsumerHasDeadLetters, eval_time: 12m }

  - name: Mixed versions raise an alert after one day
    interval: 4m
    input_series:
      - { series: 'ordo_build_info{job="ordo", instance="a", version="1"}', values: "1x400" }
      - { series: 'ordo_build_info{job="ordo", instance="b", version="2"}', values: "1x400" }
    alert_rule_test:
      - { alertname: OrdoVersionMismatch, eval_time: 23h }
      - alertname: OrdoVersionMismatch
        eval_time: 25h
        exp_alerts:
          - exp_labels: { job: ordo, severity: ticket }
            exp_annotations:
              summary: "The members of ordo have run 2 versions for a day."
              action: "Finish the upgrade. New features are unavailable until all members are upgraded."

  - name: A backup counts for 45 minutes, even if its member restarts
    interval: 1m
    input_series:
      - { series: 'ordo_backup_confirmed_seconds{job="ordo", instance="a"}', values: "0x29 1800x2 0x60" }
      - { series: 'ordo_backup_confirmed_seconds{job="ordo", instance="b"}', values: "0x93" }
    alert_rule_test:
      - { alertname: OrdoBackupOld, eval_time: 74m }
      - alertname: OrdoBackupOld
        eval_time: 77m
        exp_alerts: &backupOld
          - exp_labels: { job: ordo, severity: ticket }
            exp_annotations:
              summary: "No backup of cluster ordo has been confirmed in the last 45 minutes."
              action: "Check the log of the backup service or job. If there is none, schedule 'ordo backup'."

  - name: A cluster raises the backup alert until its first backup
    interval: 1m
    input_series:
      - { series: 'ordo_backup_confirmed_seconds{job="ordo", instance="a"}', values: "_x60 0x19 4800x5" }
    alert_rule_test:
      - { alertname: OrdoBackupOld, eval_time: 74m }
      - { alertname: OrdoBackupOld, eval_time: 76m, exp_alerts: *backupOld }
      - { alertname: OrdoBackupOld, eval_time: 81m }
