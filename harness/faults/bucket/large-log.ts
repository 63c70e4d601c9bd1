import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, CommitlogError } from '@commitlog/client';
import { kafkajsOf, patientKafkajs, whileConnected } from '../../cluster/kafka-access.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { type Counts, check } from '../../load/checker.js';
import { Ledger, type Numbered } from '../../load/ledger.js';

const key = 'click';
const valueBytes = 4096;
const recordsPerBatch = 64;
/** At most 10 MiB/s, so that a disk has space for records that are too young for the archive. */
const batchMsMin = 25;
const noise: Buffer = randomBytes(2 * valueBytes);

/** Writes numbered records, and checks each byte that readers get. */
export class LargeLog {
  readonly name: string = 'clicks';
  /** Appends that have met full disks. */
  refused = 0;
  readonly #ledger: Ledger = new Ledger();

  /** Records. */
  get acknowledged(): number {
    return this.#ledger.acknowledged;
  }

  /** Appends values of this total size. One call at a time. */
  async grow(client: Commitlog, bytes: number): Promise<void> {
    const end = this.acknowledged + bytes / valueBytes;
    while (this.acknowledged < end) await Promise.all([this.#append(client), sleep(batchMsMin)]);
  }

  /** Reads from an offset to the present end. */
  async *records(client: Commitlog, offset: number): AsyncGenerator<Numbered> {
    for await (const { value } of client.log(this.name).read({ from: { offset }, consistency: 'linearizable' })) {
      yield recordOf(value);
    }
  }

  readBySdk(client: Commitlog): Promise<Counts> {
    return check(this.#ledger, this.records(client, 0));
  }

  async readByKafka(cluster: ProcessCluster): Promise<Counts> {
    const kafka = await kafkajsOf(cluster, patientKafkajs);
    const records: Numbered[] = [];
    await whileConnected(kafka.consumer({ groupId: 'replay', maxWaitTimeInMs: 500 }), async (consumer) => {
      await consumer.subscribe({ topic: this.name, fromBeginning: true });
      await new Promise<void>((resolve, reject) => {
        consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
        const running = consumer.run({
          async eachBatch({ batch }) {
            for (const { value } of batch.messages) records.push(recordOf(value!));
            if (batch.offsetLag() === '0') resolve();
          },
        });
        running.catch(reject);
      });
    });
    return await check(this.#ledger, records);
  }

  /** A refused batch is sent again, so it counts as duplicated if it was stored after all. */
  async #append(client: Commitlog): Promise<void> {
    const sent = this.#ledger.take(key, recordsPerBatch);
    const records = sent.map(({ number }) => ({ value: valueAt(number) }));
    for (;;) {
      try {
        await client.log(this.name).appendBatch(records);
        break;
      } catch (error) {
        // On a busy machine, the outage may begin with a backlog that nearly fills the disks.
        if ((error as CommitlogError).code !== 'NO_SPACE') throw error;
        this.refused += 1;
        await sleep(1000);
      }
    }
    for (const record of sent) this.#ledger.note(record, 'acknowledged');
  }
}

function valueAt(number: number): Buffer {
  const value = Buffer.copyBytesFrom(noise, number % valueBytes, valueBytes);
  value.writeUInt32BE(number);
  return value;
}

/** A damaged value gets the number -1, so it counts as invented. */
function recordOf(value: Uint8Array): Numbered {
  const number = new DataView(value.buffer, value.byteOffset).getUint32(0);
  return { key, number: valueAt(number).equals(value) ? number : -1 };
}
