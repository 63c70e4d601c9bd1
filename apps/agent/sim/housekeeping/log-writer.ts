import { ApiError, logsV1, logV1, type ServiceClient } from '@commitlog/api';
import { batches, encodeBatch, records } from '@commitlog/record';
import { sleep } from '@commitlog/runtime';
import type { WriterComponents } from '../operations/writer.js';
import { appendOne } from '../remote-log.js';
import { type LogPlan, loadMs, smallBytesMax } from './plan.js';

export interface LogWriterComponents extends WriterComponents {
  /** Whether another program has filled a disk, so that a node may refuse an append. */
  readonly mayRefuse: () => boolean;
}

export interface Acknowledged {
  readonly offset: number;
  readonly key: string;
  readonly value: Buffer;
  /** The append time, in ms since 1970. */
  readonly timeMs: number;
}

/** The default timeout of the SDK. */
const settings = { timeoutMs: 10_000 };
/** Enough for a timeout, an election and a pause for backpressure. */
const acknowledgedWithinMs = 30_000;
const readsPerLoad = 2;

/** Creates a log and appends to it at a steady rate. Checks that it keeps the records it should. */
export class LogWriter {
  readonly plan: LogPlan;
  /** In the order of their offsets. */
  readonly acknowledged: Acknowledged[] = [];
  readonly #with: LogWriterComponents;
  #hasArchive = false;

  constructor(plan: LogPlan, components: LogWriterComponents) {
    this.plan = plan;
    this.#with = components;
  }

  /** One above the last acknowledged offset. */
  get endOffset(): number {
    return (this.acknowledged.at(-1)?.offset ?? -1) + 1;
  }

  /** Whether a small log that keeps all records has a reason to move out of its carrier. */
  get mustMove(): boolean {
    const { valueBytes, carriedBytesMax = smallBytesMax } = this.plan;
    return this.#hasArchive || this.endOffset * valueBytes > carriedBytesMax;
  }

  async create(): Promise<void> {
    const { name, maxBytes, maxAgeMs, keys, archiveAfterMs } = this.plan;
    const request = logsV1.CreateLogRequest.fromPartial({
      log: name,
      retention: { maxBytes: bigintOf(maxBytes), maxAgeMs: bigintOf(maxAgeMs) },
      compaction: keys === undefined ? undefined : {},
      archive: archiveAfterMs === undefined ? undefined : { afterMs: BigInt(archiveAfterMs) },
    });
    await this.#with.fleet.onAnyNode((channel) => channel.client(logsV1.LogsDefinition).createLog(request, settings));
    await this.#append();
  }

  /** Appends all records of the plan without pauses. */
  async fill(): Promise<void> {
    while (this.acknowledged.length * this.plan.valueBytes < this.plan.totalBytes) await this.#append();
  }

  /** Gives the log an archive that takes no record during a run. Such a log needs its own group. */
  async leaveCarrier(): Promise<void> {
    const request = logsV1.ChangeLogRequest.fromPartial({ log: this.plan.name, archive: { afterMs: 2n ** 32n } });
    await this.#with.fleet.onAnyNode((channel) => channel.client(logsV1.LogsDefinition).changeLog(request, settings));
    this.#hasArchive = true;
  }

  /** Appends until the world is healed. After a delay, it catches up without pauses. */
  async run(): Promise<void> {
    const { world } = this.#with;
    const count = this.plan.totalBytes / this.plan.valueBytes;
    for (let dueMs = world.nowMs; !world.isHealed; dueMs += world.random.below(Math.ceil((2 * loadMs) / count))) {
      if (dueMs > world.nowMs) await sleep(dueMs - world.nowMs, world.clock);
      await this.#append();
      if (world.random.chance(readsPerLoad / count)) await this.check();
    }
  }

  /** Reads the log, and compares it with the acknowledged records. Do not append meanwhile. */
  async check(): Promise<void> {
    const { name, keys } = this.plan;
    const request = logV1.ReadRequest.fromPartial({
      log: name,
      consistency: logV1.Consistency.LINEARIZABLE,
      acceptsGaps: keys !== undefined,
    });
    const values = new Map<number, Uint8Array>();
    const lastOffsets = new Map<string, number>();
    await this.#with.fleet.onAnyNode(async (channel) => {
      values.clear();
      for await (const response of channel.client(logV1.LogDefinition).read(request, { timeoutMs: 60_000 })) {
        for (const batch of batches(Buffer.from(response.batches))) {
          for (const { offset, key, value } of records(batch)) {
            values.set(offset, value);
            lastOffsets.set(`${key}`, offset);
          }
        }
      }
    });
    for (const record of this.acknowledged) {
      const value = values.get(record.offset);
      const isReplaced = keys !== undefined && (lastOffsets.get(record.key) ?? 0) > record.offset;
      if (value === undefined ? isReplaced || this.#mayBeRemoved(record) : record.value.equals(value)) continue;
      this.#with.world.violated('nothing lost', `log "${name}" lacks the record at offset ${record.offset}`);
    }
  }

  /** A size limit may remove whole segments, each of up to half of the limit. */
  #mayBeRemoved({ offset, timeMs }: Acknowledged): boolean {
    const { maxBytes = Number.POSITIVE_INFINITY, maxAgeMs = Number.POSITIVE_INFINITY, valueBytes } = this.plan;
    return (this.endOffset - offset) * valueBytes > maxBytes / 2 || timeMs < this.#with.world.clock.wallMs() - maxAgeMs;
  }

  async #append(): Promise<void> {
    const { world, fleet } = this.#with;
    const { name, keys = Number.POSITIVE_INFINITY, valueBytes } = this.plan;
    const { length } = this.acknowledged;
    // Half of the keys are written only once, so each compaction must copy them.
    const key = `${length < keys ? length : 2 * world.random.below(keys / 2)}`;
    // Copies are compressed, so the values are random.
    const value = Buffer.alloc(valueBytes);
    for (let at = 0; at < valueBytes; at += 4) value.writeUInt32LE(world.random.uint32(), at);
    const timer = world.clock.after(acknowledgedWithinMs, () => this.#stopped(`waited ${acknowledgedWithinMs} ms`));
    const { baseOffset, appendTimeMs } = await fleet.onAnyNode((channel) =>
      this.#send(channel.client(logV1.LogDefinition), {
        log: name,
        batch: encodeBatch([{ key: Buffer.from(key), value }]),
      }),
    );
    timer.cancel();
    this.acknowledged.push({ offset: Number(baseOffset), key, value, timeMs: Number(appendTimeMs) });
  }

  async #send(
    client: ServiceClient<typeof logV1.LogDefinition>,
    request: logV1.AppendRequest,
  ): Promise<logV1.Appended> {
    try {
      return await appendOne(client, request, settings);
    } catch (error) {
      const isRefused = error instanceof ApiError && error.code === 'NO_SPACE';
      if (isRefused && !this.#with.mayRefuse()) this.#stopped('was refused for lack of space');
      throw error;
    }
  }

  #stopped(how: string): void {
    const { world, fleet } = this.#with;
    const free = fleet.nodes.map(({ disk }) => disk.capacityBytes - disk.usedBytes).join(', ');
    const what = `an append to "${this.plan.name}" ${how}; free bytes: ${free}`;
    world.violated('if the live data fits, appends go on', what);
  }
}

function bigintOf(value: number | undefined): bigint | undefined {
  return value === undefined ? undefined : BigInt(value);
}
