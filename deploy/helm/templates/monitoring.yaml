{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "ordo.metadata" (list . "" (pick .Values.monitoring "labels")) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "ordo.memberLabels" . | nindent 6 }}
  endpoints:
    - port: api
      scheme: https
      tlsConfig:
        serverName: {{ include "ordo.serviceHost" . }}
        ca:
          secret: { name: {{ include "ordo.secretName" (list . "tls") }}, key: ca.crt }
      authorization:
        credentials: { name: {{ include "ordo.secretName" (list . "monitoring") }}, key: token }
      relabelings:
        # The alert rules treat each job as one cluster.
        - { action: replace, targetLabel: job, replacement: {{ include "ordo.serviceHost" . }} }
        - { action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- if .Values.monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "ordo.metadata" (list . "" (pick .Values.monitoring "labels")) | nindent 2 }}
spec:
  {{- .Files.Get "alerts.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- end }}
