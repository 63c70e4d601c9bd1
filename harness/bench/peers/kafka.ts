import { fileURLToPath } from 'node:url';
import { javaClientCommand, kafkaVersion, prepareKafka, startKafka } from '../../tools/kafka.js';
import { Driver } from '../comparison/driver.js';
import { limitMsOf, type Peer, type Speeds } from './system.js';

const clientProgram = fileURLToPath(new URL('KafkaBench.java', import.meta.url));

export const kafka: Peer = {
  title: `Kafka ${kafkaVersion}`,
  settings:
    'KRaft; one partition with three replicas, `min.insync.replicas=2`, `acks=all`; `linger.ms=0` for single appends, `linger.ms=5` and `batch.size=1048576` for batches; its Java client',
  sync: 'in the memory of all replicas in sync at the acknowledgement; the system writes it to disk later',
  // The JVM compiles for over a minute on two cores, and its rate can pause on the way.
  warmUp: { minMs: 300_000, maxMs: 360_000 },
  prepare: prepareKafka,
  async start(cluster) {
    await startKafka(cluster);
    const driver = new Driver(await javaClientCommand(cluster, clientProgram), cluster.stopped);
    return (durations) => driver.ask<Speeds>(`${durations.leadInMs} ${durations.measuredMs}`, limitMsOf(durations));
  },
};
