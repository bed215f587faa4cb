{{- if .Values.tls.certManager }}
{{- $name := include "ordo.name" . -}}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "ordo.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "ordo.metadata" (list . "-ca") | nindent 2 }}
spec:
  isCA: true
  commonName: Ordo CA
  # 30 years, because a new CA would have to reach every client.
  duration: 262800h
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  secretName: {{ $name }}-ca
  issuerRef: { name: {{ $name }}-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
spec:
  ca: { secretName: {{ $name }}-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "ordo.metadata" (list . "") | nindent 2 }}
spec:
  commonName: Ordo member
  dnsNames: {{ append (include "ordo.certificateHosts" . | splitList " ") "localhost" | toJson }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  secretName: {{ include "ordo.secretName" (list . "tls") }}
  issuerRef: { name: {{ $name }} }
{{- end }}
