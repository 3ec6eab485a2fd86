# To keep a default, leave out its key. The chart refuses a key without a value as a "missing property".

# The beginning of the names of all objects; by default, the name of the release. Set it if this chart is a dependency.
# This value cannot change after the installation.
fullnameOverride: ""

image:
  # Push the image of the release to your registry, or load it on each node. The repository has no tag.
  repository: sampan
  # The default is the version of the chart.
  tag: ""
  # Such as [{name: regcred}].
  pullSecrets: []

# To change the number later, add or remove one member with `sampan member`, and then change this value by one.
members: 3
# No two members run on nodes with the same value of this label. With "", they can share a node, which suits only tests.
spreadBy: kubernetes.io/hostname
nodeSelector: {kubernetes.io/os: linux}
tolerations: []
clusterDomain: cluster.local
# The user and group of all pods. With 0, the platform chooses them, as OpenShift does.
runAsUser: 10001
# More variables for all containers, such as [{name: OTEL_EXPORTER_OTLP_ENDPOINT, value: "http://collector:4317"}].
env: []
# Is merged into the templates of all pods, such as {metadata: {annotations: {a: b}}, spec: {priorityClassName: high}}.
podPatch: {}
rbac:
  # With false, an administrator must create the service account RELEASE-rollout with the role in templates/rollout.yaml.
  create: true

storage:
  size: 10Gi
  className: ""
resources:
  requests: {cpu: "1", memory: 1Gi}
  # With 2Gi, the quota of the etcd keys is 384 MiB.
  limits: {memory: 2Gi}

# Further server settings (docs/reference/settings.md), such as `enable-ui: true`.
settings: {}

# TLS for clients and between members. By default, the chart creates a CA and a certificate for ten years.
tls:
  # This value cannot change after the installation.
  enabled: true
  # An issuer of cert-manager that provides ca.crt, such as {name: my-ca, kind: ClusterIssuer}.
  issuerRef: {}
  # Or a secret with tls.crt, tls.key and ca.crt. The certificate must allow server and client authentication, and
  # have the names RELEASE.NAMESPACE.svc.cluster.local and *.RELEASE.NAMESPACE.svc.cluster.local.
  existingSecret: ""

# The users root and pods always exist. By default, each password is generated into the secret RELEASE-user-NAME.
users:
  enabled: true
  # The user of each service, with its options for `sampan grant`, such as `orders: [--send=payments]`.
  # For a second environment: `orders-staging: [--service=orders, --root=/staging, --topic-prefix=staging-]`.
  # The chart only adds users and permissions. To remove them, use etcdctl.
  services: {}
  # Or a secret that has the password of each user, with the user's name as its key. Members apply its changes,
  # and ignore its other keys.
  existingSecret: ""

queue:
  enabled: true

alarms:
  # The receivers (docs/operate/alarms.md), such as `on-call: {type: webhook, url: "https://example.com/alarms"}`.
  receivers: {}
  # Or a secret with the key alarms.json.
  existingSecret: ""

backup:
  # The name of your PersistentVolumeClaim for backups. Without it, no backups are saved.
  claim: ""
  schedule: "30 3 * * *"
  keep: 7
  # The cluster raises an alarm if no backup succeeds for this long.
  alarmAfter: 26h
  # Whether backups have all messages and consumer offsets.
  messages: true

# The backup with which a new cluster begins: the name of a file in backup.claim, or "-" for `kubectl attach`.
restore: ""

# Runs `sampan` once with these arguments, and with backup.claim at /var/lib/sampan-backups.
task:
  args: []
  # STOPS ALL MEMBERS while it is set, and gives the task the data of this member at /var/lib/sampan/data.
  member: ""

networkPolicy:
  enabled: true
  # The peers that may reach the client and Kafka ports, besides the pods of the release. The default is its namespace.
  # Your list replaces the default. To keep that namespace, include {podSelector: {}}.
  clients: [{podSelector: {}}]
  # The peers that may read the metrics, which have the names of topics and consumer groups. The default is the
  # namespace of the release. For a Prometheus in the namespace monitoring, use
  # [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}].
  monitoring: [{podSelector: {}}]

# Requires the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}

# Runs `sampan pods follow` (docs/operate/kubernetes-pods.md), which reads the pods of all namespaces.
pods:
  enabled: false
  # Experimental.
  repair: false
  args: []
