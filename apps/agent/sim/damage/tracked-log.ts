import { type ApiChannel, defaultLog, logsV1, logV1 } from '@commitlog/api';
import { batches, encodeBatch, isBlank, records } from '@commitlog/record';
import type { WriterComponents } from '../operations/writer.js';
import { appendOne } from '../remote-log.js';

export interface TrackedLogInit {
  readonly name: string;
  readonly replicas: 1 | 3;
  readonly valueBytes: number;
  readonly isCompacted?: boolean;
}

export interface AcknowledgedRecord {
  readonly offset: number;
  readonly key: string;
  /** Counts the records that were sent to the log, from 1. It is the start of the value. */
  readonly number: number;
  /** On the world's clock. */
  readonly acknowledgedMs: number;
}

/** What a log has after a crash. */
export interface Survey {
  /** The offset of the first record that was sent after the crash. */
  readonly endOffset: number;
  readonly lost: readonly AcknowledgedRecord[];
}

export const callSettings = { timeoutMs: 3000 } as const;
/** Each is written once, and then only the first two again. So a compaction copies old records. */
const keys = 8;

/** Appends to a log, and finds out which of the acknowledged records a crash has taken. */
export class TrackedLog {
  readonly init: TrackedLogInit;
  readonly name: string;
  id: string = defaultLog;
  readonly #with: WriterComponents;
  #acknowledged: AcknowledgedRecord[] = [];
  #sent = 0;
  /** Records before this offset may be trimmed. */
  #trimmedOffset = 0;

  constructor(init: TrackedLogInit, components: WriterComponents) {
    this.init = init;
    this.name = init.name;
    this.#with = components;
  }

  /** One above the highest acknowledged offset. */
  get endOffset(): number {
    return Math.max(0, ...this.#acknowledged.map(({ offset }) => offset + 1));
  }

  /** Whether a node knows that the log has begun to move out of its carrier. */
  get isLeavingCarrier(): boolean {
    return this.#with.fleet.members.some(({ service }) => {
      const described = service!.logs.replicas.describedOf(this.id);
      return described?.carrier !== undefined && described.founders !== undefined;
    });
  }

  async create(): Promise<void> {
    const { name, replicas, isCompacted } = this.init;
    const request = logsV1.CreateLogRequest.fromPartial({
      log: name,
      replicas,
      ...(isCompacted && { compaction: {} }),
    });
    const create = (channel: ApiChannel) => channel.client(logsV1.LogsDefinition).createLog(request, callSettings);
    this.id = (await this.#with.fleet.onAnyNode(create)).log!.id;
  }

  /** Sends new records until `count` of them are acknowledged. */
  async append(count = 1): Promise<void> {
    for (let done = 0; done < count; done += 1) await this.#with.fleet.onAnyNode((channel) => this.send(channel));
  }

  /** Sends one new record. @throws ApiError */
  async send(channel: ApiChannel, producer?: Parameters<typeof encodeBatch>[1]): Promise<void> {
    this.#sent += 1;
    const number = this.#sent;
    const key = `${number <= keys ? number : 1 + (number % 2)}`;
    const record = { key: Buffer.from(key), value: Buffer.from(`${number}`.padEnd(this.init.valueBytes)) };
    const request = { log: this.name, batch: encodeBatch([record], producer) };
    const { baseOffset } = await appendOne(channel.client(logV1.LogDefinition), request, callSettings);
    this.#acknowledged.push({ offset: Number(baseOffset), key, number, acknowledgedMs: this.#with.world.nowMs });
  }

  /** Trims the older half of the offsets. @throws ApiError */
  async trim(channel: ApiChannel): Promise<void> {
    this.#trimmedOffset = Math.floor(this.endOffset / 2);
    const request = { log: this.name, beforeOffset: BigInt(this.#trimmedOffset) };
    await channel.client(logsV1.LogsDefinition).trimLog(request, callSettings);
  }

  /** Appends a record as soon as the log takes one, and reads the log. Forgets the lost records. */
  async survey(): Promise<Survey> {
    const sentBefore = this.#sent;
    await this.append();
    const found = await this.#with.fleet.onAnyNode((channel) => this.#read(channel));
    const isKept = ({ offset, key, number }: AcknowledgedRecord): boolean =>
      offset < this.#trimmedOffset ||
      found.some((each) => each.offset === offset && each.number === number) ||
      (this.init.isCompacted === true && found.some((each) => each.key === key && each.offset > offset));
    const lost = this.#acknowledged.filter((record) => !isKept(record));
    const endOffset = found.find(({ number }) => number > sentBefore)?.offset ?? 0;
    this.#acknowledged = this.#acknowledged.filter((record) => !lost.includes(record));
    this.#acknowledged = this.#acknowledged.filter(({ offset, number }) => offset < endOffset || number > sentBefore);
    return { endOffset, lost };
  }

  async #read(channel: ApiChannel): Promise<readonly Omit<AcknowledgedRecord, 'acknowledgedMs'>[]> {
    const consistency = logV1.Consistency.LINEARIZABLE;
    const request = logV1.ReadRequest.fromPartial({
      log: this.name,
      consistency,
      acceptsGaps: true,
      acceptsBlanks: true,
      uncommitted: true,
    });
    const found = [];
    for await (const response of channel.client(logV1.LogDefinition).read(request, callSettings)) {
      for (const batch of batches(Buffer.from(response.batches))) {
        if (isBlank(batch)) continue;
        for (const { offset, key, value } of records(batch))
          found.push({ offset, key: `${key}`, number: Number(`${value}`) });
      }
    }
    return found;
  }
}
