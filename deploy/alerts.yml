# Alert rules of Prometheus for a cluster of Ordo. They take the members as the targets of one job whose name begins with ordo, one job for each cluster:
#
#   scrape_configs:
#     - job_name: ordo
#       static_configs: [{ targets: ["10.0.0.1:7410", "10.0.0.2:7410", "10.0.0.3:7410"] }]
#   rule_files: [alerts.yml]
#
# `page` wakes somebody: requests fail, or one more fault stops the cluster. `ticket` can wait until the morning. What to do stands in docs/guides/operations.md, "When something is wrong".
groups:
  - name: ordo
    rules:
      - alert: OrdoNoLeader
        expr: max by (job) (ordo_backend_healthy) == 0
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "No member of {{ $labels.job }} knows a leader or a healthy etcd: all writes wait."
          action: "See which members run and reach each other: ordo cluster status. A majority must."

      - alert: OrdoMemberDown
        expr: up{job=~"ordo.*"} == 0 or ordo_running == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} does not run, or takes no part in its cluster."
          action: "Start it; if it runs, /health/ready on it says what it waits for. If its disk is lost: ordo cluster replace N."

      - alert: OrdoLeaderChanges
        expr: increase(ordo_leader_changes_total[15m]) > 5
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} has followed {{ $value | humanize }} leaders in 15 minutes: writes stop for a moment each time."
          action: "Look for a slow disk (OrdoFlushSlow), an overloaded machine or a network that loses packets."

      - alert: OrdoRequestsFail
        expr: |
          sum by (job, instance) (rate(ordo_request_duration_seconds_count{error_type=~"unavailable|outcome-unknown"}[5m]))
            > 0.01 * sum by (job, instance) (rate(ordo_request_duration_seconds_count[5m]))
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "More than 1 % of the requests to {{ $labels.instance }} were not done, or nobody knows whether they were."
          action: "The answers say why in one sentence, and so does the log of the member."

      - alert: OrdoDiskFull
        expr: ordo_disk_has_free_space == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: the member refuses writes."
          action: "Free space; the member goes on by itself."

      - alert: OrdoDiskFilling
        expr: ordo_disk_free_bytes < 2e9 or (ordo_disk_free_bytes < 20e9 and predict_linear(ordo_disk_free_bytes[6h], 86400) < 0)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 2 GB left, or is full within a day if it goes on like that."
          action: "Free space, or let old messages go: ordo topic set NAME --max-bytes N."

      - alert: OrdoFlushSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ordo_flush_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "One flush of a hundred takes {{ $value | humanizeDuration }} or more on {{ $labels.instance }}; each write waits for one."
          action: "See what else writes to that disk. A leader whose disk is slow gives its place away by itself."

      - alert: OrdoMemberBehind
        expr: ordo_lag_entries > on (job, instance) group_left () (1000 + 10 * rate(ordo_commit_index[5m]))
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "Member {{ $labels.member }} of {{ $labels.job }} is more than 10 s behind, as {{ $labels.instance }} hears."
          action: "It answers old reads, and is of no help when another member fails. Look at its disk and its network."

      - alert: OrdoQuotaAlmostUsed
        expr: ordo_quota_used_percent >= 80
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "A quota of the cluster is {{ $value }}% used. At 100%, requests that need more are rejected."
          action: "Run 'ordo cluster quotas' to see which one. The members' logs say how to free it."

      - alert: OrdoCertificateExpires
        expr: ordo_certificate_expiry_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          action: "Put a new one in the place of the files that tls:certificate and tls:key name: members take it without a restart."

      - alert: OrdoVersionMismatch
        expr: count by (job) (count by (job, version) (ordo_build_info)) > 1
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "The members of {{ $labels.job }} have run {{ $value }} versions for a day."
          action: "Finish the upgrade: features that only the new version has wait for the last member."
