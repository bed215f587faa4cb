# Clients connect to this service, which routes only to ready members.
apiVersion: v1
kind: Service
metadata:
  {{- include "ordo.metadata" (list . "" (pick .Values.service "annotations")) | nindent 2 }}
spec:
  {{- range $field, $value := omit .Values.service "annotations" }}
  {{- if $value }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "ordo.memberLabels" . | nindent 4 }}
  ports:
    - { name: api, port: 7410 }
    {{- if .Values.zookeeper.enabled }}
    - { name: zookeeper, port: 7411 }
    {{- end }}
---
# This service gives each member a DNS name. Members must reach each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "ordo.metadata" (list . "-members" (dict "labels" (include "ordo.memberLabels" . | fromYaml))) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "ordo.memberLabels" . | nindent 4 }}
  ports:
    - { name: api, port: 7410 }
    - { name: peers, port: 7412 }
