replicas: 1
certificates:
  certManager:
    enabled: true
    issuer:
      group: awspca.cert-manager.io
      kind: AWSPCAClusterIssuer
      name: commitlog
  keyringSecret: gossip
external:
  enabled: true
  advertise: $(POD_NAME).log.example.com:7656
http:
  enabled: true
  tlsSecret: streams.example.com
  tokenKeysSecret: tokens
kafka:
  enabled: true
  external: true
serviceMonitor:
  enabled: true
prometheusRule:
  enabled: true
persistence:
  storageClass: local
tolerations:
  - key: dedicated
    operator: Exists
backup:
  enabled: true
  url: s3://acme
  region: eu-west-1
  addressing: host
  encryption: aws:kms
  kmsKey: alias/logs
  uploadCheck: checksum
  conditionalWrites: false
  serviceAccountName: backup
  keepWithin: 30d
  requireComplete: false
networkPolicy:
  enabled: true
archive:
  url: s3://acme-archive
  region: eu-west-1
  addressing: host
  encryption: aws:kms
  kmsKey: alias/logs
  uploadCheck: checksum
  serviceAccountName: archive
