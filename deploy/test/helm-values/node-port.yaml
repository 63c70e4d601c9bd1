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
  retention.max-bytes: 1099511627776
  segment.max-bytes: 134217728
  auto-create: false
  target-voters: 3
networkPolicy:
  enabled: true
dashboard:
  enabled: true
