{{- /* This file renders nothing. Without these checks, pods would wait for a Secret without saying how to create it. */}}
{{- define "ordo.requireSecret" }}
  {{- $namespace := .root.Release.Namespace }}
  {{- $data := (lookup "v1" "Secret" $namespace .name).data | default dict }}
  {{- range .keys }}
    {{- if not (get $data .) }}
      {{- $problem := ternary "does not exist" (printf "has no value for '%s', so delete it" .) (empty $data) }}
      {{- $command := printf "%skubectl -n %s create secret generic %s %s" $.before $namespace $.name $.options }}
      {{- fail (printf "The Secret '%s' %s. %sCreate it with: %s" $.name $problem ($.advice | default "") $command) }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if not (regexMatch "^[a-z0-9-]{1,45}$" (include "ordo.name" .)) }}
  {{- fail "The name of the release is part of host names. Use at most 40 lowercase letters, digits or '-'." }}
{{- end }}

{{- if and .Values.networkPolicy.clients (not .Values.networkPolicy.enabled) }}
  {{- fail "networkPolicy.clients has no effect by itself. Also set networkPolicy.enabled=true." }}
{{- end }}

{{- /* Without a connection to Kubernetes, as in 'helm template', this lookup returns nothing instead of a list. */}}
{{- if and .Values.checkSecrets (lookup "v1" "Secret" .Release.Namespace "") }}
  {{- include "ordo.requireSecret" (dict
    "root" .
    "name" (include "ordo.secretName" (list . "admin"))
    "keys" (list "hash")
    "advice" "If you already have an admin token, first save it as admin.token. "
    "before" "test -s admin.token || (umask 077; openssl rand -hex 20 > admin.token); "
    "options" `--from-literal=hash=sha256:$(tr -d '\n' < admin.token | openssl sha256 -r | cut -c-64)`) }}

  {{- if not .Values.tls.certManager }}
    {{- $hosts := include "ordo.certificateHosts" . | replace " " "' '" }}
    {{- include "ordo.requireSecret" (dict
      "root" .
      "name" (include "ordo.secretName" (list . "tls"))
      "keys" (list "tls.crt" "tls.key" "ca.crt")
      "advice" "If you run cert-manager, set tls.certManager=true instead. "
      "before" (printf "ordo certs create --out certs --host '%s' && " $hosts)
      "options" "--from-file=tls.crt=certs/member.pem,tls.key=certs/member.key,ca.crt=certs/ca.pem") }}
  {{- end }}

  {{- $token := dict "root" . "keys" (list "token") "options" "--from-file=token=/dev/stdin" }}
  {{- range $section, $permission := dict "backup" "--backup" "monitoring" "--read ''" }}
    {{- if (get $.Values $section).enabled }}
      {{- $createUser := include "ordo.cli" (list $ (printf "user create %s %s" $section $permission)) }}
      {{- include "ordo.requireSecret" (merge (dict
        "name" (include "ordo.secretName" (list $ $section))
        "advice" (printf "Enable %s only after the cluster is initialized. " $section)
        "before" (print $createUser " | tr -d '\\n' | ")) $token) }}
    {{- end }}
  {{- end }}

  {{- $etcd := dict "caSecretName" "ca.crt" "certificateSecretName" "tls.crt tls.key" "userSecretName" "user" }}
  {{- range $setting, $keys := $etcd }}
    {{- with get $.Values.etcd $setting }}
      {{- $options := printf "--from-file=%s=FILE" (replace " " "=FILE," $keys) }}
      {{- include "ordo.requireSecret" (dict "root" $ "name" . "keys" (splitList " " $keys) "before" "" "options" $options) }}
    {{- end }}
  {{- end }}
{{- end }}
