import { kafkaVersion } from '../../tools/kafka.js';
import { byJavaClient, kafkaServers } from '../comparison/servers.js';
import type { Peer } from './system.js';

export const kafka: Peer = {
  ...byJavaClient(kafkaServers(), 'peers'),
  title: `Kafka ${kafkaVersion}`,
  settings:
    'KRaft; one partition with three replicas, `min.insync.replicas=2`, `acks=all`; `linger.ms=0` for single appends, `linger.ms=5` and `batch.size=1048576` for batches; its Java client',
  sync: 'in the memory of all replicas in sync at the acknowledgement; the system writes it to disk later',
};
