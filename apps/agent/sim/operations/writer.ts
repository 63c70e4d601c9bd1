import { type ApiChannel, defaultLog, logsV1, logV1 } from '@commitlog/api';
import type { LogSettings } from '@commitlog/catalog';
import { batches as batchesIn, records } from '@commitlog/record';
import type { World } from '@commitlog/simulation/cluster';
import type { Fleet } from '../fleet.js';
import { patienceMs } from '../known-log.js';

const settings = { timeoutMs: patienceMs };

export interface WriterComponents {
  readonly world: World;
  readonly fleet: Fleet;
}

/** Creates one log, appends to it, and remembers what was acknowledged. */
export class Writer {
  readonly name: string;
  readonly settings: LogSettings;
  /** The values by their offsets. */
  readonly acknowledged: Map<number, string> = new Map();
  readonly #with: WriterComponents;
  readonly #valueBytes: number;
  #sent = 0;

  constructor(name: string, replicas: LogSettings['replicas'], components: WriterComponents) {
    this.name = name;
    this.settings = { replicas, retention: {} };
    this.#with = components;
    // Some logs outgrow their carriers.
    this.#valueBytes = components.world.random.pick([20, 1000]);
  }

  /** Sends new records until one is acknowledged. */
  async append(): Promise<void> {
    const { offset, value } = await this.#onAnyNode(async (channel) => {
      this.#sent += 1;
      const sent = `${this.name} ${this.#sent}`.padEnd(this.#valueBytes);
      const request = logV1.ProduceRequest.fromPartial({ log: this.name, record: { value: Buffer.from(sent) } });
      const produced = await channel.client(logV1.LogDefinition).produce(request, settings);
      return { offset: Number(produced.offset), value: sent };
    });
    if (this.acknowledged.has(offset)) this.#lost(`offset ${offset} was acknowledged twice`);
    this.acknowledged.set(offset, value);
  }

  /** Checks that the log has every acknowledged record. @returns its batches */
  async read(): Promise<readonly Buffer[]> {
    const request = logV1.ReadRequest.fromPartial({ log: this.name, consistency: logV1.Consistency.LINEARIZABLE });
    const batches = await this.#onAnyNode(async (channel) => {
      const found: Buffer[] = [];
      for await (const response of channel.client(logV1.LogDefinition).read(request, settings))
        found.push(...batchesIn(Buffer.from(response.batches)));
      return found;
    });
    const values = new Map<number, string>();
    for (const batch of batches) for (const { offset, value } of records(batch)) values.set(offset, `${value}`);
    for (const [offset, value] of this.acknowledged)
      if (values.get(offset) !== value) this.#lost(`offset ${offset} is gone`);
    return batches;
  }

  #lost(what: string): void {
    this.#with.world.violated('nothing lost', `log "${this.name}": ${what}`);
  }

  /** Creates the log first. */
  #onAnyNode<T>(call: (channel: ApiChannel) => Promise<T>): Promise<T> {
    const creation = logsV1.CreateLogRequest.fromPartial({ log: this.name, replicas: this.settings.replicas });
    return this.#with.fleet.onAnyNode(async (channel) => {
      if (this.#sent === 0 && this.name !== defaultLog)
        await channel.client(logsV1.LogsDefinition).createLog(creation, settings);
      return await call(channel);
    });
  }
}
