import type kafkajs from 'kafkajs';
import {
  brokersOf,
  javaSettingsOf,
  kafkajsOf,
  librdkafkaSettingsOf,
  type Properties,
} from '../cluster/kafka-access.js';
import type { ProcessCluster } from '../cluster/process-cluster.js';

/** How a client connects: with a certificate, or with a token by SASL. */
export interface Access {
  readonly certificate: Properties;
  token(token: string): Properties;
}

/** A cluster that serves Kafka's protocol over TLS. */
export interface Target {
  readonly cluster: ProcessCluster;
  readonly brokers: string;
  /** Settings with the names of the Java client, and with those of librdkafka. */
  readonly access: { readonly java: Access; readonly librdkafka: Access };
  /** The client with which checks prepare and verify. */
  readonly kafka: kafkajs.Kafka;
}

export async function targetOf(cluster: ProcessCluster): Promise<Target> {
  const brokers = brokersOf(cluster).join();
  const { ca } = cluster.tlsFiles('writer');
  const sasl = { 'bootstrap.servers': brokers, 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'PLAIN' };
  const java: Access = {
    certificate: await javaSettingsOf(cluster),
    token: (token) => ({
      ...sasl,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': ca,
      'sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required username="token" password="${token}";`,
    }),
  };
  const librdkafka: Access = {
    certificate: librdkafkaSettingsOf(cluster),
    token: (token) => ({ ...sasl, 'ssl.ca.location': ca, 'sasl.username': 'token', 'sasl.password': token }),
  };
  const kafka = await kafkajsOf(cluster, { connectionTimeout: 10_000 });
  return { cluster, brokers, access: { java, librdkafka }, kafka };
}
