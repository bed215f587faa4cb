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

{{/* Arguments: the root, and the suffix of the object's name. */}}
{{- define "ordo.metadata" -}}
name: {{ include "ordo.name" (first .) }}{{ last . }}
namespace: {{ (first .).Release.Namespace | quote }}
labels:
  {{- include "ordo.labels" (first .) | nindent 2 }}
{{- end }}

{{/* A command that runs the CLI as the admin. */}}
{{- define "ordo.cli" -}}
kubectl -n {{ .Release.Namespace }} exec {{ include "ordo.name" . }}-1 -- ordo
{{- end }}

{{- define "ordo.commonPodFields" -}}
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
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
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
