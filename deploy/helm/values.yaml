image:
  # Where your cluster finds the image that you have built.
  repository: lockservice
  # Default: the chart's appVersion.
  tag: ""
imagePullSecrets: []

replicas: 2
resources:
  requests: { cpu: 250m, memory: 256Mi }
  limits: { memory: 1Gi }
nodeSelector: {}
tolerations: []

# Settings of docs/configuration.md without their prefix, such as MaxWaiters: 5000. The instances restart one after another when they change.
settings: {}
# More variables, as in a container's env: OTEL_EXPORTER_OTLP_ENDPOINT, for instance.
extraEnv: []

# Names of Secrets that you have made. Each is mounted at /secrets/KIND.
secrets:
  # With principals.json: who may call (docs/security.md).
  principals: ""
  # With tls.crt and tls.key: the service serves https instead of http.
  tls: ""
  # With the files that settings name for a ZooKeeper of yours, such as ZooKeeperDigestPasswordFile: /secrets/zookeeper/password.
  zookeeper: ""

networkPolicy:
  # Lets in the pods of this namespace, and of those with the label lockservice-client: "true". Give it to that of Prometheus, too.
  enabled: true

# These two need the Prometheus Operator. The labels are those by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  labels: {}
  # More fields of the endpoint: authorization with a key that has "read service/*", and tlsConfig.
  endpoint: {}
prometheusRule:
  enabled: false
  labels: {}
  # Where those on call find this page. Each alert links to its entry.
  runbookUrl: docs/troubleshooting.md

# Three servers on three machines. They are left out if settings.ZooKeeper names yours.
zookeeper:
  # Older ones than 3.9.4 can lose what they acknowledged: docs/guarantees.md.
  image: zookeeper:3.9.4
  # What may be stored follows from it: docs/limits.md. A pod may take twice as much.
  heapMegabytes: 512
  storage: 20Gi
  # Default: that of the cluster.
  storageClassName: ""
  nodeSelector: {}
  tolerations: []
