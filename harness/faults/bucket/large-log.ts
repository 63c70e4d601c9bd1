import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog, CommitlogError } from '@commitlog/client';
import { kafkajsOf, patientKafkajs, whileConnected } from '../../cluster/kafka-access.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';
import { type Findings, Ledger } from '../../soak/ledger.js';

const valueBytes = 4096;
const recordsPerBatch = 64;
/** At most 10 MiB/s, so that a disk has space for records that are too young for the archive. */
const batchMsMin = 25;
const noise: Buffer = randomBytes(2 * valueBytes);

/** Writes numbered records, and checks each byte that readers get. */
export class LargeLog {
  readonly name: string = 'clicks';
  /** Records. */
  acknowledged = 0;
  /** Appends that have met full disks. */
  refused = 0;
  readonly #ledger: Ledger = new Ledger(this.name, {}, () => 0);

  /** Appends values of this total size. One call at a time. */
  async grow(client: Commitlog, bytes: number): Promise<void> {
    const end = this.acknowledged + bytes / valueBytes;
    while (this.acknowledged < end) await Promise.all([this.#append(client), sleep(batchMsMin)]);
  }

  /** Reads from an offset to the present end. */
  async *numbers(client: Commitlog, offset: number): AsyncGenerator<number> {
    for await (const { value } of client.log(this.name).read({ from: { offset }, consistency: 'linearizable' })) {
      yield numberOf(value);
    }
  }

  readBySdk(client: Commitlog): Promise<Findings> {
    return this.#ledger.compare(this.numbers(client, 0));
  }

  async readByKafka(cluster: ProcessCluster): Promise<Findings> {
    const kafka = await kafkajsOf(cluster, patientKafkajs);
    const numbers: number[] = [];
    await whileConnected(kafka.consumer({ groupId: 'replay', maxWaitTimeInMs: 500 }), async (consumer) => {
      await consumer.subscribe({ topic: this.name, fromBeginning: true });
      await new Promise<void>((resolve, reject) => {
        consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
        const running = consumer.run({
          async eachBatch({ batch }) {
            for (const { value } of batch.messages) numbers.push(numberOf(value!));
            if (batch.offsetLag() === '0') resolve();
          },
        });
        running.catch(reject);
      });
    });
    return await this.#ledger.compare(numbers);
  }

  /** A refused batch is sent again, so it counts as duplicated if it was stored after all. */
  async #append(client: Commitlog): Promise<void> {
    const records = this.#ledger.take(recordsPerBatch).map((number) => ({ value: valueAt(number) }));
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
    this.#ledger.settle();
    this.acknowledged += records.length;
  }
}

function valueAt(number: number): Buffer {
  const value = Buffer.copyBytesFrom(noise, number % valueBytes, valueBytes);
  value.writeUInt32BE(number);
  return value;
}

/** Returns -1 for a damaged value, which the ledger counts as a record that was never sent. */
function numberOf(value: Uint8Array): number {
  const number = new DataView(value.buffer, value.byteOffset).getUint32(0);
  return valueAt(number).equals(value) ? number : -1;
}
