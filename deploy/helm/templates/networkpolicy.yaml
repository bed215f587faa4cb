{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "ordo.memberLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 7412 }]
      from:
        - podSelector:
            matchLabels:
              {{- include "ordo.memberLabels" . | nindent 14 }}
    - ports:
        - port: 7410
        {{- if .Values.zookeeper.enabled }}
        - port: 7411
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from:
        # The backup job and the commands that run in a member's pod are clients too.
        - podSelector:
            matchLabels:
              {{- include "ordo.labels" $ | nindent 14 }}
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
