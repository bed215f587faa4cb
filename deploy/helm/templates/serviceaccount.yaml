{{- if not .Values.serviceAccount.existingName -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "ordo.metadata" (list . "" (pick .Values.serviceAccount "annotations")) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
