# promtool test rules deploy/alerts-prediction.test.yml
# These tests cover weeks, so they evaluate the rules less often than those in alerts.test.yml.
rule_files: [alerts.yml]
evaluation_interval: 6h
tests:
  - name: Steady growth raises an alert 14 days ahead, which is long before 80%
    interval: 6h
    input_series:
      # The quota is full on day 25.
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="disk", user="shop"}', values: "0+1x100" }
    alert_rule_test:
      - { alertname: OrdoQuotaFilling, eval_time: 10d }
      - alertname: OrdoQuotaFilling
        eval_time: 11d12h
        exp_alerts:
          - exp_labels: { job: ordo, quota: disk, user: shop, severity: ticket }
            exp_annotations:
              summary: "The quota disk of user shop in cluster ordo is 46% used, and is predicted to be full within 14 days."
              action: "Run 'ordo cluster quotas' as an admin to see what is growing. Expire or trim it, or raise the limit."

  - name: A young series and short-lived data raise no alert
    interval: 6h
    input_series:
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="memory"}', values: "_x32 0+5x12" }
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="sessions"}', values: "0+1.5x44" }
    alert_rule_test:
      - { alertname: OrdoQuotaFilling, eval_time: 10d12h }

  - name: Usage that is freed every week raises no alert
    interval: 6h
    input_series:
      - { series: 'ordo_quota_used_percent{job="ordo", instance="a", quota="memory"}', values: "5+2x27 5+2x27 5+2x27" }
    alert_rule_test:
      - { alertname: OrdoQuotaFilling, eval_time: 13d18h }
      - { alertname: OrdoQuotaFilling, eval_time: 17d }
      - { alertname: OrdoQuotaFilling, eval_time: 20d18h }
