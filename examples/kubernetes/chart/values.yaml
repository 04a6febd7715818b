# 1, 3, 5 or 7. To change it in a running cluster, follow docs/kubernetes.md.
members: 3

# Give each new environment its own name, so that a client can't join the wrong one. Clients and certificates must
# have the same name. An existing cluster must keep its name.
cluster: sinkron

image:
  # Built by examples/docker/Dockerfile; put your registry in front.
  repository: sinkron
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # The names of Secrets with credentials for the registry.
  pullSecrets: []

# Three such members fit a machine with two processors and 4 GiB. Raise the values for production. The heap takes 70 %
# of the memory limit. Request as much as the limit, or the member is the first to be evicted. Set no CPU limit, because
# a throttled member loses its lease after a second.
resources:
  requests: {cpu: 250m, memory: 512Mi}
  limits: {memory: 512Mi}

# Each member's volume. Kubernetes refuses to change these values later; resize the claims themselves instead.
storage:
  size: 10Gi
  # Empty for the default StorageClass.
  className: ""

# Further options of "sinkron server" without their dashes, such as {log-format: json, state-budget: 128m}.
options: {}
# Further options of the members' JVM.
javaOptions: ""
# Further host names by which callers reach the HTTP API, such as that of an Ingress.
httpNames: []
# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

tls:
  # An existing Secret with the members' certificate. Naming one turns TLS on.
  secret: ""
  # The keys in that Secret.
  certificate: member.crt
  key: member.key
  authority: ca.crt

tokens:
  # An existing Secret with the token file of the HTTP API. It may be the same as for TLS. The file's first token must
  # have the role admin, because backups and commands in the pods send it.
  secret: ""
  key: tokens

redis:
  # An existing Secret with the URI of a Redis for messages and cache values. Its other keys appear as files in
  # /etc/redis, for the URI's TLS parameters.
  secret: ""
  key: uri

scheduling:
  # Members always prefer different zones and machines. Require different machines in production.
  requireSeparateMachines: false
  # The following are fields of the members' pods. A podAntiAffinity replaces the rules above.
  affinity: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

podAnnotations: {}

networkPolicy:
  # Admits only the members, and the pods of their namespace that have the label sinkron-access: "true".
  enabled: false
  # Also admits all pods of these namespaces. Remember that of Prometheus.
  namespaces: []

prometheus:
  # Creates a PodMonitor and a PrometheusRule with Sinkron's alerts. Both need the Prometheus Operator.
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}
  # Required with tokens: an existing Secret that holds a token with the role monitor.
  token:
    secret: ""
    key: token

backup:
  # An existing PersistentVolumeClaim. Naming one creates a CronJob that saves backups there.
  claim: ""
  schedule: "0 3 * * *"
  # The number of backups to keep. The volume needs room for one more.
  keep: 7

# Only for "helm template": renders the maintenance pod of docs/kubernetes.md.
maintenance: false
