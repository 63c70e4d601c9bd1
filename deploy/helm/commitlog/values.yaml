# Number of nodes: 1, 3 or 5. Change it with `helm upgrade`, not with `kubectl scale`: nodes must leave
# the cluster before their pods end.
replicas: 3

# If an upgrade or rollback begins while a pod is down: how long it waits for each pod to become ready.
podWaitSeconds: 120

image:
  repository: commitlog
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Further settings of the agent, by their names in docs/reference/settings.md, such as
# `retention.max-age: 30 d`. We recommend `upgrade.finalize: manual`, with which `helm rollback` can
# undo an upgrade until you run `commitlog cluster finalize` (docs/upgrade.md).
settings: {}

# Access control policy. Nodes apply changes within two minutes, without a restart. Rules name a
# consumer group as in `p, invoices, group:billing, join, allow`.
policy: |
  p, role:operator, *, admin, allow
  p, role:operator, *, produce, allow
  p, role:operator, *, consume, allow
  p, role:operator, *, join, allow
  g, root, role:operator

persistence:
  # To change it later, follow "Grow the volumes" in docs/kubernetes.md.
  size: 10Gi
  # Default: the cluster's default storage class. Use local or other fast disks.
  storageClass: ""

certificates:
  # Without cert-manager, a job creates all certificates, and renews them every week.
  certManager:
    # Uses cert-manager's CSI driver, which must be installed.
    enabled: false
    issuer:
      # For an external issuer, such as awspca.cert-manager.io. Default: cert-manager.io.
      group: ""
      # Issuer, ClusterIssuer, or the kind of an external issuer.
      kind: Issuer
      name: ""
  # Secret with the key `gossip.keyring`. Default: the job creates one. Required with cert-manager.
  keyringSecret: ""

# An additional listener for clients outside the Kubernetes cluster, with one service for each pod.
external:
  enabled: false
  # LoadBalancer or NodePort.
  type: LoadBalancer
  # Address that leads to one pod. $(POD_NAME) and $(POD_INDEX) stand for its name and number.
  advertise: ""
  # With NodePort: the port of the first pod. The others follow.
  firstNodePort: 30650
  annotations: {}

# HTTP for browsers, `curl` and other clients, and the console: port 7656 of the service. docs/http.md
# describes it.
http:
  enabled: false
  # Secret with `tls.crt` and `tls.key`, which clients outside trust. Default: the certificates of the
  # nodes, which contain the names inside the Kubernetes cluster.
  tlsSecret: ""
  # Secret with the key `tokens.keyring`. Default: the job creates one. With cert-manager there is no
  # default, and without the Secret only tokens of an external issuer are accepted.
  tokenKeysSecret: ""

# Kafka clients: port 9092 of the service. They use the certificates of the nodes, and the keys for
# tokens that `http` describes.
kafka:
  enabled: false
  # Also for clients outside, by the services and the hosts of `external`. A load balancer has the
  # port 9094.
  external: false
  # With NodePort: the port of the first pod, a multiple of 10. The others follow.
  firstNodePort: 30950

# The S3 bucket for the older records of logs with `--archive-after`. docs/archive.md describes it.
archive:
  # s3://BUCKET/PREFIX. The bucket must exist. Do not remove this while any log has archived records.
  url: ""
  # For a server other than AWS, such as https://s3.example.com.
  endpoint: ""
  # Default: AWS_REGION in the pod, or us-east-1.
  region: ""
  # `host` if the server wants the bucket's name in the host. Default: `path`.
  addressing: ""
  # `AES256` or `aws:kms`, if the bucket's policy demands that uploads ask for encryption.
  encryption: ""
  # The id, alias or ARN of the key for `aws:kms`.
  kmsKey: ""
  # `checksum` trusts the server's test of each upload's checksum. Default: `download`.
  uploadCheck: ""
  # Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. Pods read it when they start.
  credentialsSecret: ""
  # An existing service account. Without `credentialsSecret`, the nodes use the account's IAM role.
  serviceAccountName: ""
  # Secret with the key `ca.crt`, if a private CA has issued the endpoint's certificate.
  caSecret: ""

# A CronJob that backs up all logs and consumer groups to an S3 bucket. It runs as the user
# `commitlog-backup`, whose certificate and access rules the chart adds.
backup:
  enabled: false
  # s3://BUCKET/PREFIX. The bucket must exist, and each cluster needs a prefix of its own.
  url: ""
  # For a server other than AWS, such as https://s3.example.com.
  endpoint: ""
  # Default: AWS_REGION in the pod, or us-east-1.
  region: ""
  # `host` if the server wants the bucket's name in the host. Default: `path`.
  addressing: ""
  # `AES256` or `aws:kms`, if the bucket's policy demands that uploads ask for encryption.
  encryption: ""
  # The id, alias or ARN of the key for `aws:kms`.
  kmsKey: ""
  # `checksum` trusts the server's test of each upload's checksum. Default: `download`.
  uploadCheck: ""
  # `false` for a server that lacks or ignores If-None-Match, such as Backblaze B2.
  conditionalWrites: true
  # Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
  credentialsSecret: ""
  # An existing service account. Without `credentialsSecret`, the job uses the account's IAM role.
  serviceAccountName: ""
  # Secret with the key `ca.crt`, if a private CA has issued the endpoint's certificate.
  caSecret: ""
  schedule: "0 * * * *"
  # Removes older restore points and the records that only they need, such as 30d. Default: never.
  keepWithin: ""
  # Fails a run whose backup lacks logs or groups, for example because an access rule denies them.
  requireComplete: true
  # Pauses the schedule, for example during a restore.
  suspend: false
  # Ends a run after this time, because a stuck one would block all later runs.
  activeDeadlineSeconds: 86400
  # Default: those of a node.
  resources: {}

# Of each node.
resources:
  requests:
    cpu: 500m
    memory: 512Mi
  limits:
    memory: 1Gi

# Of the jobs for certificates, scaling and upgrades, and of `helm test`.
jobResources:
  requests:
    cpu: 100m
    memory: 128Mi
  limits:
    cpu: 1
    memory: 512Mi

nodeSelector: {}
tolerations: []
affinity: {}
podAnnotations: {}

# Opens the ports for clients and nodes to all pods, and the admin port to those in `monitoring`.
networkPolicy:
  enabled: false
  # Peers as in a NetworkPolicy. Default: all pods of this namespace.
  monitoring:
    - podSelector: {}
  # Egress rules that lead to the bucket. With any, the backup reaches only these, the nodes and DNS.
  backupEgress: []

# These need the resources of the Prometheus operator.
serviceMonitor:
  enabled: false
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
# A ConfigMap that Grafana's sidecar finds by its label.
dashboard:
  enabled: false
  labels:
    grafana_dashboard: "1"
