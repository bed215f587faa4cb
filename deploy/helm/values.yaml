# NAME stands for the name of the release, with "ordo-" before it unless it starts with "ordo".

image:
  # Build the image with the Dockerfile of the release archive, and push it to your registry.
  repository: ordo
  # The default is the version of the chart.
  tag: ""
  # A digest, such as sha256:HEX, pins the image. The tag is then only informative.
  digest: ""
  pullSecrets: []

# After the initialization, change this by one at a time, together with 'ordo cluster add' or 'ordo cluster remove'.
members: 3

tls:
  # A Secret with tls.crt, tls.key and ca.crt. The default is NAME-tls.
  secretName: ""
  # Lets cert-manager create and renew that Secret. It uses a CA of its own, because any server certificate from the
  # CA can act as a member.
  certManager: false
  # Further DNS names by which clients reach the cluster.
  extraHosts: []

admin:
  # A Secret whose key "hash" has the hash of the first admin's token, as sha256:HEX. The default is NAME-admin.
  secretName: ""

kubernetesIssuer:
  # Lets the members fetch the keys that verify the service account tokens of this Kubernetes cluster. It mounts the
  # pod's own token and the CA of Kubernetes, and sets access:issuerTokenFile and access:issuerCa.
  enabled: false

# Fails an installation whose Secrets are missing. Turn it off if another tool creates them later.
checkSecrets: true

storage:
  # A quarter of this size becomes the disk budget for registers, messages and idempotency keys.
  size: 10Gi
  className: ""

# The memory budget follows from the memory limit.
resources:
  requests: { cpu: 500m, memory: 2Gi }
  limits: { memory: 2Gi }

# No two members run on nodes that have the same value of this label. "" lets them share a node, for tests.
antiAffinityKey: kubernetes.io/hostname
# A constraint without a labelSelector applies to the members of this release.
topologySpreadConstraints: []
# The priority class of the members.
priorityClassName: ""
nodeSelector: {}
tolerations: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }

# For all objects of the chart, except the members' volume claims. The labels also go on the pods.
commonLabels: {}
commonAnnotations: {}
# For the pods of the members and of the backup job.
podLabels: {}
podAnnotations: {}

# Further environment variables of the members, each with a name and a value or valueFrom.
extraEnv: []

serviceAccount:
  # The pods use this account. By default, the chart creates the account NAME, and gives it no role.
  existingName: ""
  # For the account that the chart creates.
  annotations: {}

# The service to which clients connect. Add the name of a load balancer to the certificate, as with tls.extraHosts.
service:
  type: ClusterIP
  annotations: {}
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerSourceRanges: []

networkPolicy:
  # Lets only the members reach the peer port. Outgoing connections are not restricted.
  enabled: false
  # Who may reach the client ports, as the "from" entries of a NetworkPolicy. Include Prometheus. Empty means everyone.
  clients: []

etcd:
  # With servers, such as https://etcd:2379, the log is stored in etcd. This cannot change after the initialization.
  servers: []
  # The default is NAMESPACE/NAME/.
  prefix: ""
  # A Secret whose key "ca.crt" verifies etcd.
  caSecretName: ""
  # A Secret with a client certificate in tls.crt and tls.key.
  certificateSecretName: ""
  # A Secret whose key "user" has name:password.
  userSecretName: ""

zookeeper:
  # Opens port 7411 for ZooKeeper clients. It requires TLS too.
  enabled: false

monitoring:
  # Adds a ServiceMonitor and alert rules for the Prometheus Operator.
  enabled: false
  # A Secret whose key "token" belongs to a user who may read all names, without a final line break.
  # The default is NAME-monitoring.
  secretName: ""
  # The rules cover all Ordo clusters that a Prometheus scrapes, so only one release needs them.
  rules: true
  # The labels by which your Prometheus selects these objects.
  labels: {}

backup:
  # Adds a CronJob that writes incremental backups to a volume of their own.
  enabled: false
  # A Secret whose key "token" belongs to a user with the backup permission. The default is NAME-backup.
  secretName: ""
  # The alert OrdoBackupOld fires after 45 minutes without a backup.
  schedule: "*/5 * * * *"
  # How many of the latest backups to keep, and for how many days to keep a daily one.
  keep: 12
  keepDaily: 7
  storage:
    # Backups share their unchanged files. Start with ten times the size of a member's data.
    size: 30Gi
    className: ""

# Further settings for ordo.json. They are stored in a ConfigMap, so they must not be secret.
settings:
  # Use "::" if your pods have IPv6 addresses.
  listen: "*"
  cluster:
    # DNS servers cache the absence of a new pod for up to 30 seconds. Until then, an existing cluster cannot reach it.
    discoveryPeriod: 40s

# Runs the pods without their members, so that you can restore a backup.
maintenance: false
