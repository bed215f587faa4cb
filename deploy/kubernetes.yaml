# A cluster of three members, each with its own node and volume. It requires Kubernetes 1.28 or later.
# Deploy it with: kubectl apply -f kubernetes.yaml
# When all pods are running, create the cluster once: kubectl exec ordo-1 -- ordo cluster init
# Do not automate that step. After the loss of all volumes, a new cluster would issue the same numbers again.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ordo
data:
  ordo.json: |
    {
      "cluster": {
        "members": [
          { "id": 1, "address": "ordo-1.ordo-members", "apiPort": 7410, "peerPort": 7412, "data": "/data" },
          { "id": 2, "address": "ordo-2.ordo-members", "apiPort": 7410, "peerPort": 7412, "data": "/data" },
          { "id": 3, "address": "ordo-3.ordo-members", "apiPort": 7410, "peerPort": 7412, "data": "/data" }
        ]
      },
      "listen": "*",
      // The names by which HTTP clients reach the members. Add others, such as ordo.NAMESPACE or an ingress.
      "http": { "allowedHosts": ["ordo", "ordo-members", "*.svc", "*.svc.cluster.local"] },
      // Use this only on a trusted network. See docs/guides/security.md to enable TLS and authentication.
      // With TLS, the probes need `scheme: HTTPS`.
      "insecure": true
    }
---
# Clients connect to this service, which routes only to ready members.
apiVersion: v1
kind: Service
metadata:
  name: ordo
  labels: { app: ordo }
spec:
  selector: { app: ordo }
  ports:
    - { name: api, port: 7410 }
---
# This service gives each member a DNS name. Members must reach each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: ordo-members
  labels: { app: ordo }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: ordo }
  ports:
    - { name: api, port: 7410 }
    - { name: peers, port: 7412 }
---
# Preserves the quorum while nodes are drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ordo
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: ordo }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ordo
spec:
  serviceName: ordo-members
  replicas: 3
  # Pod ordo-1 is member 1.
  ordinals: { start: 1 }
  # Start all pods together, because a member cannot become ready without a quorum.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: ordo }
  template:
    metadata:
      labels: { app: ordo }
    spec:
      terminationGracePeriodSeconds: 10
      # Service links would add ORDO_* environment variables, which Ordo would read as settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: ordo }
      containers:
        - name: ordo
          image: ordo:0.1.0
          env:
            - name: ORDO_MEMBER
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
          ports:
            - { name: api, containerPort: 7410 }
            - { name: peers, containerPort: 7412 }
          readinessProbe:
            httpGet: { path: /health/ready, port: api }
            periodSeconds: 2
            # Concurrent probes share their reads, so a probe can take two election timeouts.
            timeoutSeconds: 2
          livenessProbe:
            httpGet: { path: /health/live, port: api }
            failureThreshold: 6
          resources:
            # The memory budget for data follows from the memory limit (see "Memory and quotas" in
            # docs/guides/operations.md).
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: config, mountPath: /etc/ordo, readOnly: true }
      volumes:
        - name: config
          configMap: { name: ordo }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
