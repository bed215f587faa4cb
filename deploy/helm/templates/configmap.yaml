{{- define "ordo.generatedSettings" }}
cluster:
  name: {{ .Release.Name | quote }}
  members:
    {{- range $index := until (int .Values.members) }}
    - id: {{ add1 $index }}
      address: {{ include "ordo.name" $ }}-{{ add1 $index }}.{{ include "ordo.memberDomain" $ }}
      apiPort: 7410
      zookeeperPort: {{ ternary 7411 0 $.Values.zookeeper.enabled }}
      peerPort: 7412
      data: /data/member
    {{- end }}
tls: { certificate: /secrets/tls/tls.crt, key: /secrets/tls/tls.key, ca: /secrets/tls/ca.crt }
{{- if .Values.kubernetesIssuer.enabled }}
access: { issuerCa: /secrets/kubernetes/ca.crt, issuerTokenFile: /secrets/kubernetes/token }
{{- end }}
{{- if .Values.etcd.servers }}
backend: etcd
etcd:
  servers: {{ toJson .Values.etcd.servers }}
  prefix: {{ .Values.etcd.prefix | default (print .Release.Namespace "/" (include "ordo.name" .) "/") | quote }}
  {{- if .Values.etcd.caSecretName }}
  ca: /secrets/etcd-ca/ca.crt
  {{- end }}
  {{- if .Values.etcd.certificateSecretName }}
  certificate: /secrets/etcd-certificate/tls.crt
  key: /secrets/etcd-certificate/tls.key
  {{- end }}
{{- end }}
{{- end -}}

apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
data:
  ordo.json: |
    {{- mergeOverwrite (include "ordo.generatedSettings" . | fromYaml) .Values.settings | toPrettyJson | nindent 4 }}
