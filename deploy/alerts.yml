# Prometheus alert rules for Ordo. Scrape each cluster with its own job, whose name must start with "ordo":
#
#   scrape_configs:
#     - job_name: ordo
#       static_configs: [{ targets: ["10.0.0.1:7410", "10.0.0.2:7410", "10.0.0.3:7410"] }]
#   rule_files: [alerts.yml]
#
# Give the target of a standby the label `standby: "true"`, so that its failure does not page anyone.
#
# Severity `page` needs immediate action, because requests are failing or another failure could cost the quorum.
# Severity `ticket` can wait for working hours.
groups:
  - name: ordo
    rules:
      # A member that is cut off cannot see the others. As in 'ordo cluster health', the best view counts.
      - alert: OrdoUnavailable
        expr: min by (job) (ordo_cluster_health) == 3
        for: 30s
        labels: { severity: page }
        annotations:
          summary: "Cluster {{ $labels.job }} is unavailable. Writes are blocked."
          action: "Run 'ordo cluster health'. It names the members concerned, and their problems."

      - alert: OrdoDegraded
        expr: min by (job) (ordo_cluster_health) == 2
        for: 10m
        labels: { severity: page }
        annotations:
          summary: "Cluster {{ $labels.job }} is degraded, because a voter is not working or is low on disk space, or another cluster answers at a peer address."
          action: "Run 'ordo cluster health'. It names the members concerned, and their problems."

      # The average also catches a member that keeps restarting, such as a learner that the data has outgrown.
      - alert: OrdoMemberDown
        expr: avg_over_time(up{job=~"ordo.*", standby=""}[2m]) < 0.7 or ordo_running{standby=""} == 0
        for: 3m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.instance }} is down or has not joined its cluster."
          action: "Check the member's log and /health/ready. If its disk is lost, run 'ordo cluster replace N'."

      # The voters measure the lag, so the standby need not be scraped. A voter that is cut off does not count.
      - alert: OrdoStandbyLagging
        expr: max by (job) (ordo_learner_lag_seconds unless ordo_cluster_health == 3) > 30
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: "A learner of cluster {{ $labels.job }} is up to {{ $value | humanizeDuration }} behind, or is unreachable."
          action: "Find it with 'ordo cluster status'. Check its log, its disk and the link to its site."

      - alert: OrdoLeaderChanges
        expr: increase(ordo_leader_changes_total[15m]) > 5
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} leader changes in 15 minutes. Each pauses writes."
          action: "Look for a slow disk (OrdoFlushSlow), an overloaded machine or a network that loses packets."

      - alert: OrdoRequestsFail
        expr: |
          sum by (job, instance) (rate(ordo_request_duration_seconds_count{error_type=~"unavailable|outcome-unknown"}[5m]))
            > 0.01 * sum by (job, instance) (rate(ordo_request_duration_seconds_count[5m]))
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Over 1% of requests to {{ $labels.instance }} fail as unavailable or with an unknown outcome."
          action: "Check the error responses and the member's log for the cause."

      - alert: OrdoSequencesSuspended
        expr: max by (job) (ordo_sequences_suspended) > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "Cluster {{ $labels.job }} was restored, and {{ $value }} of its sequences cannot issue numbers."
          action: "Export the numbers that are in use, and run 'ordo seq resume --used FILE'."

      - alert: OrdoNewNamesSuspended
        expr: max by (job) (ordo_new_names_suspended) > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "Cluster {{ $labels.job }} was restored, and new sequences cannot issue numbers."
          action: "When your file of used numbers covers the whole cluster, run 'ordo seq resume --used FILE --all'."

      - alert: OrdoDiskFull
        expr: ordo_disk_has_free_space{standby=""} == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full. The member cannot accept writes."
          action: "Free disk space. The member resumes automatically."

      - alert: OrdoDiskFilling
        expr: ordo_disk_free_bytes < 2e9 or (ordo_disk_free_bytes < 20e9 and predict_linear(ordo_disk_free_bytes[6h], 86400) < 0)
        for: 30m
        labels: { severity: ticket }
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 2 GB free, or is predicted to fill within a day."
          action: "Free disk space, or reduce topic retention with 'ordo topic update NAME --max-bytes N'."

      - alert: OrdoFlushSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ordo_flush_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "The p99 flush latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}, which slows writes."
          action: "Check what else writes to the disk. A leader with a stalled disk transfers leadership automatically."

      # All members report the same consumers. Taking the minimum ignores a stale member, whose lag age keeps rising.
      - alert: OrdoConsumerLagging
        expr: min by (job, topic, consumer) (ordo_consumer_lag_age_seconds) > 600
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: >-
            Consumer {{ $labels.consumer }} of topic {{ $labels.topic }} in cluster {{ $labels.job }}
            is {{ $value | humanizeDuration }} behind.
          action: >-
            Find it with 'ordo consumer list', and see its last error with 'ordo consumer get TOPIC CONSUMER'.

      - alert: OrdoConsumerBlocked
        expr: max by (job, topic, consumer) (ordo_consumer_trimmed) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: >-
            Consumer {{ $labels.consumer }} of topic {{ $labels.topic }} in cluster {{ $labels.job }}
            is blocked by {{ $value }} trimmed messages.
          action: >-
            Find it with 'ordo consumer list'.
            To accept the loss, run 'ordo consumer update TOPIC CONSUMER --oldest'.

      - alert: OrdoConsumerHasDeadLetters
        expr: max by (job, topic, consumer) (ordo_consumer_dead_letters) > 0
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: >-
            Consumer {{ $labels.consumer }} of topic {{ $labels.topic }} in cluster {{ $labels.job }}
            has {{ $value }} dead letters.
          action: >-
            Find it with 'ordo consumer list', read the errors in the console, and fix the handler.
            Then run 'ordo consumer replay TOPIC CONSUMER'.

      # All members report the same quotas. This series keeps its history when a member is replaced.
      - record: job:ordo_quota_used_percent:max
        expr: max by (job, quota, scope) (ordo_quota_used_percent)

      - alert: OrdoQuotaAlmostUsed
        expr: job:ordo_quota_used_percent:max >= 70
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: >-
            The quota {{ $labels.quota }} of {{ if eq $labels.scope "user" }}a user in {{ end }}cluster {{ $labels.job }}
            is {{ $value | printf "%.0f" }}% used. Requests that need more may soon be rejected.
          action: "Run 'ordo cluster quotas' as an admin. It shows what uses the quota, and how to free it."

      # The last condition requires that the past three days have set a new two-week high. It is false for a series that
      # is younger than three days, and for usage that rises and falls regularly. Counts are not predicted.
      - alert: OrdoQuotaFilling
        expr: |
          job:ordo_quota_used_percent:max{quota=~"memory|disk"}
            and predict_linear(job:ordo_quota_used_percent:max[7d], 14 * 86400) >= 80
            and max_over_time(job:ordo_quota_used_percent:max[3d])
              > max_over_time(job:ordo_quota_used_percent:max[11d] offset 3d) + 1
        for: 6h
        labels: { severity: ticket }
        annotations:
          summary: >-
            The quota {{ $labels.quota }} of {{ if eq $labels.scope "user" }}a user in {{ end }}cluster {{ $labels.job }}
            is {{ $value | printf "%.0f" }}% used, and is predicted to reach 80% within 14 days.
          action: "Run 'ordo cluster quotas' as an admin to see what is growing. Expire or trim it, or raise the limit."

      - alert: OrdoCertificateExpires
        expr: ordo_certificate_expiry_seconds - time() < 14 * 86400
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          action: "Renew it, for example with 'ordo cluster configure'. The member reloads it without a restart."

      # Members fetch the keys once a minute. Known keys keep working, but new keys and restarted members do not.
      - alert: OrdoIssuerFailing
        expr: ordo_issuers_failing > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.instance }} cannot fetch the keys of an OpenID Connect issuer."
          action: "Find 'Failed to fetch the keys' in its log. A restart now would lock out the users of that issuer."

      # A restarted member has forgotten its last backup, so the rule also looks at earlier samples.
      # Backups run every five minutes. The alert fires after 30 + 15 minutes. That allows for a full copy and upload.
      - alert: OrdoBackupOld
        expr: time() - max by (job) (max_over_time(ordo_backup_confirmed_seconds[30m])) > 30 * 60
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "No backup of cluster {{ $labels.job }} has been confirmed in the last 45 minutes."
          action: "Check the log of the backup service or job. If there is none, schedule 'ordo backup'."

      - alert: OrdoVersionMismatch
        expr: count by (job) (count by (job, version) (ordo_build_info)) > 1
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "The members of {{ $labels.job }} have run {{ $value }} versions for a day."
          action: "Finish the upgrade. New features are unavailable until all members are upgraded."
