{{- /* A running member learns about other members from its cluster, so a new list of members needs no restart. */}}
{{- $generated := include "ordo.generatedSettings" . | fromYaml }}
{{- $_ := unset $generated.cluster "members" }}
{{- $checksum := list $generated .Values.settings | toJson | sha256sum }}
{{- $adminSecret := include "ordo.secretName" (list . "admin") }}
{{- $secretVolumes := dict "tls" (include "ordo.secretName" (list . "tls")) }}
{{- with .Values.etcd.caSecretName }}{{ $_ := set $secretVolumes "etcd-ca" . }}{{ end }}
{{- with .Values.etcd.certificateSecretName }}{{ $_ := set $secretVolumes "etcd-certificate" . }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
spec:
  serviceName: {{ include "ordo.name" . }}-members
  replicas: {{ .Values.members }}
  # The number of a pod is the ID of its member.
  ordinals: { start: 1 }
  # All pods start together, because a member cannot become ready without a quorum.
  podManagementPolicy: Parallel
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  selector:
    matchLabels:
      {{- include "ordo.memberLabels" . | nindent 6 }}
  template:
    metadata:
      {{- include "ordo.podMetadata" (list . "member" (dict "checksum/settings" $checksum)) | nindent 6 }}
    spec:
      {{- include "ordo.commonPodFields" . | nindent 6 }}
      terminationGracePeriodSeconds: 30
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      {{- $members := dict "labelSelector" (dict "matchLabels" (include "ordo.memberLabels" $ | fromYaml)) }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ ternary . (merge dict . $members) (hasKey . "labelSelector") | toJson }}
        {{- end }}
      {{- end }}
      {{- with .Values.antiAffinityKey }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ . }}
              labelSelector:
                matchLabels:
                  {{- include "ordo.memberLabels" $ | nindent 18 }}
      {{- end }}
      containers:
        - name: ordo
          {{- include "ordo.commonContainerFields" . | nindent 10 }}
          {{- if .Values.maintenance }}
          command: [sleep, infinity]
          {{- else }}
          command: [ordo, serve, --config, /etc/ordo/ordo.json]
          startupProbe:
            httpGet: { path: /health/live, port: api, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 180
          livenessProbe:
            httpGet: { path: /health/live, port: api, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          readinessProbe:
            httpGet: { path: /health/ready, port: api, scheme: HTTPS }
            # An upgrade must give the others time to learn this pod's new address from DNS. Some versions of
            # Kubernetes ignore minReadySeconds for parallel pods.
            initialDelaySeconds: 30
            periodSeconds: 2
            # Concurrent probes share their reads, so a probe can take two election timeouts.
            timeoutSeconds: 2
          env:
            - name: ORDO_MEMBER
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - name: ORDO_ACCESS__ADMINTOKEN
              valueFrom:
                secretKeyRef: { name: {{ $adminSecret }}, key: hash }
            {{- with .Values.etcd.userSecretName }}
            - name: ORDO_ETCD__USER
              valueFrom:
                secretKeyRef: { name: {{ . }}, key: user }
            {{- end }}
            # These variables are for commands that an operator runs with 'kubectl exec'.
            - name: ORDO_SERVER
              value: https://{{ include "ordo.name" . }}-$(ORDO_MEMBER).{{ include "ordo.memberDomain" . }}:7410
            - { name: ORDO_CA, value: /secrets/tls/ca.crt }
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          ports:
            - { name: api, containerPort: 7410 }
            {{- if .Values.zookeeper.enabled }}
            - { name: zookeeper, containerPort: 7411 }
            {{- end }}
            - { name: peers, containerPort: 7412 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/ordo, readOnly: true }
            {{- range $volume, $_ := $secretVolumes }}
            - { name: {{ $volume }}, mountPath: /secrets/{{ $volume }}, readOnly: true }
            {{- end }}
            {{- if .Values.kubernetesIssuer.enabled }}
            - { name: kubernetes, mountPath: /secrets/kubernetes, readOnly: true }
            {{- end }}
      volumes:
        - name: settings
          configMap: { name: {{ include "ordo.name" . }} }
        {{- range $volume, $secret := $secretVolumes }}
        - name: {{ $volume }}
          secret: { secretName: {{ $secret }} }
        {{- end }}
        {{- if .Values.kubernetesIssuer.enabled }}
        - name: kubernetes
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        {{- include "ordo.claimSpec" .Values.storage | nindent 8 }}
---
# Preserves the quorum while nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "ordo.memberLabels" . | nindent 6 }}
