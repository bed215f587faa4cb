{{/* The alert rules expect a name that starts with "ordo". */}}
{{- define "ordo.name" -}}
{{- if not (hasPrefix "ordo" .Release.Name) }}ordo-{{ end }}{{ .Release.Name }}
{{- end }}

{{- define "ordo.serviceHost" -}}
{{ include "ordo.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "ordo.memberDomain" -}}
{{ include "ordo.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The names in the members' certificate besides localhost, separated by spaces. */}}
{{- define "ordo.certificateHosts" -}}
{{- $service := include "ordo.serviceHost" . }}
{{- $members := print "*." (include "ordo.memberDomain" .) }}
{{- $hosts := list $members $service (print $service ".cluster.local") (include "ordo.name" .) }}
{{- concat $hosts .Values.tls.extraHosts | join " " }}
{{- end }}

{{/* Arguments: the root, and the section of the values that has the secretName. */}}
{{- define "ordo.secretName" -}}
{{- $root := first . }}
{{- (get $root.Values (last .)).secretName | default (print (include "ordo.name" $root) "-" (last .)) }}
{{- end }}

{{- define "ordo.labels" -}}
app.kubernetes.io/name: ordo
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "ordo.memberLabels" -}}
{{ include "ordo.labels" . }}
app.kubernetes.io/component: member
{{- end }}

{{/* Arguments: the root, the suffix of the object's name, and optionally a map with its labels and annotations. */}}
{{- define "ordo.metadata" -}}
{{- $root := first . }}
{{- $own := index (append . dict) 2 -}}
name: {{ include "ordo.name" $root }}{{ index . 1 }}
namespace: {{ $root.Release.Namespace | quote }}
labels: {{ merge (include "ordo.labels" $root | fromYaml) ($own.labels | default dict) $root.Values.commonLabels | toJson }}
{{- with merge dict ($own.annotations | default dict) $root.Values.commonAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Arguments: the root, the component, and the chart's own annotations. */}}
{{- define "ordo.podMetadata" -}}
{{- $values := (first .).Values }}
{{- $labels := set (include "ordo.labels" (first .) | fromYaml) "app.kubernetes.io/component" (index . 1) -}}
labels: {{ merge $labels $values.podLabels $values.commonLabels | toJson }}
annotations: {{ merge (last .) $values.podAnnotations | toJson }}
{{- end }}

{{/* A command that runs the CLI as the admin. Arguments: the root, and the arguments of the CLI. */}}
{{- define "ordo.cli" -}}
{{- $pod := print (include "ordo.name" (first .)) "-1" -}}
kubectl -n {{ (first .).Release.Namespace }} exec -i {{ $pod }} -- ordo {{ last . }} --token-file /dev/stdin < admin.token
{{- end }}

{{- define "ordo.commonPodFields" -}}
serviceAccountName: {{ .Values.serviceAccount.existingName | default (include "ordo.name" .) | quote }}
automountServiceAccountToken: false
{{- /* Service links would add ORDO_* variables, which Ordo reads as settings. */}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "ordo.commonContainerFields" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}"
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Argument: a storage section of the values. */}}
{{- define "ordo.claimSpec" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: { storage: {{ .size }} }
{{- end }}
