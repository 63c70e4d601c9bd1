import { ApiError, fromStatus, logV1, type ServiceClient } from '@commitlog/api';
import { batches, encodeBatch, records } from '@commitlog/record';
import { patienceMs } from '../known-log.js';
import type { WriterComponents } from '../operations/writer.js';

export const valueBytes = 8000;
const settings = { timeoutMs: patienceMs };

/** Writes each key of a log once, and then half of them again and again. */
export class KeyWriter {
  readonly #log: string;
  readonly #keys: number;
  readonly #with: WriterComponents;
  /** The last acknowledged value of each key. */
  readonly #values: Map<string, Buffer> = new Map();

  constructor(log: string, keys: number, components: WriterComponents) {
    this.#log = log;
    this.#keys = keys;
    this.#with = components;
  }

  async write(count: number): Promise<void> {
    const { random } = this.#with.world;
    for (let done = 0; done < count; done += 1) {
      const key = `${this.#values.size < this.#keys ? this.#values.size : 2 * random.below(Math.ceil(this.#keys / 2))}`;
      // Copies are compressed, so the values are random.
      const value = Buffer.alloc(valueBytes);
      for (let at = 0; at < valueBytes; at += 4) value.writeUInt32LE(random.uint32(), at);
      await this.#onAnyNode(async (client) => {
        const stream = client.append(settings);
        const batch = encodeBatch([{ key: Buffer.from(key), value }]);
        void stream.write(logV1.AppendRequest.fromPartial({ log: this.#log, batch }));
        for await (const { result } of stream) {
          stream.end();
          if (result?.$case === 'error') throw fromStatus(result.value);
        }
      });
      this.#values.set(key, value);
    }
  }

  async check(): Promise<void> {
    const request = { log: this.#log, consistency: logV1.Consistency.LINEARIZABLE, acceptsGaps: true };
    const found = new Map<string, Uint8Array>();
    await this.#onAnyNode(async (client) => {
      for await (const response of client.read(logV1.ReadRequest.fromPartial(request), settings)) {
        for (const batch of batches(Buffer.from(response.batches))) {
          for (const { key, value } of records(batch)) found.set(`${key}`, value);
        }
      }
    });
    for (const [key, value] of this.#values) {
      if (value.equals(found.get(key) ?? Buffer.alloc(0))) continue;
      this.#with.world.violated('nothing lost', `log "${this.#log}" lacks the last value of the key ${key}`);
    }
  }

  /** Tries until a node answers. The caller limits the time. */
  async #onAnyNode(call: (client: ServiceClient<typeof logV1.LogDefinition>) => Promise<void>): Promise<void> {
    const { world, fleet } = this.#with;
    for (; ; await world.wait(100)) {
      try {
        return await call(world.random.pick(fleet.nodes).channel.client(logV1.LogDefinition));
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.code !== 'NO_SPACE') continue;
        const free = fleet.nodes.map(({ disk }) => disk.capacityBytes - disk.usedBytes).join(', ');
        world.violated('if the live data fits, appends go on', `"${this.#log}" refused one; free bytes: ${free}`);
      }
    }
  }
}
