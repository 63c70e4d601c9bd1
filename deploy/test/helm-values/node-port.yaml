replicas: 5
external:
  enabled: true
  type: NodePort
  advertise: log.example.com:3065$(POD_INDEX)
http:
  enabled: true
kafka:
  enabled: true
  external: true
  firstNodePort: 31000
settings:
  retention.max-age: 30 d
  retention.max-bytes: 1 TiB
  segment.max-bytes: 134217728
  auto-create: false
  target-voters: 3
backup:
  enabled: true
  url: s3://acme/cluster
  endpoint: https://s3.example.com
  credentialsSecret: backup-keys
  caSecret: s3-ca
  suspend: true
  activeDeadlineSeconds: 2592000
networkPolicy:
  enabled: true
  backupEgress:
    - ports: [{ port: 443 }]
dashboard:
  enabled: true
archive:
  url: s3://acme/archive
  endpoint: https://s3.example.com
  credentialsSecret: archive-keys
  caSecret: archive-ca
