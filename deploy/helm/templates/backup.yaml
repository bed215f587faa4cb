{{- if .Values.backup.enabled }}
{{- $keep := dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Prune=false,Delete=false" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "ordo.metadata" (list . "-backups" (dict "annotations" $keep)) | nindent 2 }}
spec:
  {{- include "ordo.claimSpec" .Values.backup.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "ordo.metadata" (list . "-backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A job that cannot start must not block the later ones forever.
      activeDeadlineSeconds: 21600
      backoffLimit: 1
      template:
        metadata:
          {{- include "ordo.podMetadata" (list . "backup" dict) | nindent 10 }}
        spec:
          {{- include "ordo.commonPodFields" . | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "ordo.commonContainerFields" . | nindent 14 }}
              {{- if .Values.maintenance }}
              command: [sleep, infinity]
              {{- else }}
              command: [ordo, backup, /backups/, --keep, {{ quote .Values.backup.keep }}, --keep-daily, {{ quote .Values.backup.keepDaily }}]
              {{- end }}
              env:
                - { name: ORDO_SERVER, value: "https://{{ include "ordo.serviceHost" . }}:7410" }
                - { name: ORDO_CA, value: /secrets/tls/ca.crt }
                - name: ORDO_TOKEN
                  valueFrom:
                    secretKeyRef: { name: {{ include "ordo.secretName" (list . "backup") }}, key: token }
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: ca, mountPath: /secrets/tls, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: {{ include "ordo.name" . }}-backups }
            # The job must not get the members' key, with which it could act as a member.
            - name: ca
              secret:
                secretName: {{ include "ordo.secretName" (list . "tls") }}
                items: [{ key: ca.crt, path: ca.crt }]
{{- end }}
