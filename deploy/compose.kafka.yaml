# Adds listeners for Kafka's clients to compose.yaml: n1:9092 for other containers, and
# localhost:19092 for programs on this machine. docs/deploy.md has the commands.
x-settings: &settings
  COMMITLOG_KAFKA_LISTEN: 0.0.0.0:9092
  COMMITLOG_KAFKA_EXTERNAL_LISTEN: 0.0.0.0:9094

services:
  n1:
    environment:
      <<: *settings
      COMMITLOG_KAFKA_EXTERNAL_ADVERTISE: localhost:19092
    ports: ["127.0.0.1:19092:9094"]

  n2:
    environment:
      <<: *settings
      COMMITLOG_KAFKA_EXTERNAL_ADVERTISE: localhost:19093
    ports: ["127.0.0.1:19093:9094"]

  n3:
    environment:
      <<: *settings
      COMMITLOG_KAFKA_EXTERNAL_ADVERTISE: localhost:19094
    ports: ["127.0.0.1:19094:9094"]
