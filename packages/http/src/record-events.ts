import { type Buffer, isUtf8 } from 'node:buffer';
import { once } from 'node:events';
import { type Clock, sleep } from '@commitlog/runtime';
import type { FastifyReply } from 'fastify';
import { clientGone } from './admission.js';
import { expired, keepAlive, keepAliveMs, reconnectAfter, reconnectMs, waitingEvent } from './event-stream.js';
import type { LiveRead } from './live-reads.js';
import type { KeyedRecord, RecordPage } from './record-store.js';

export interface RecordEventsSettings {
  /** The response ends after this time. */
  readonly eventsMs: number;
  /** Of the token, in ms since 1970. */
  readonly expiresAtMs: number;
}

export interface RecordEventsComponents {
  /** Its headers were written. */
  readonly response: FastifyReply['raw'];
  /** Aborted when the response ends, or its client has gone. */
  readonly ended: AbortController;
  readonly clock: Clock;
}

/** The id of an event grows with the partitions. Small events pause, so ids take only this rate. */
const idBytesPerMs = 32;

/** Sends pages of records as server-sent events. */
export class RecordEvents implements LiveRead {
  readonly #with: RecordEventsComponents;
  readonly #expiresAtMs: number;
  readonly #endsAtMs: number;
  #sentAtMs: number;

  constructor({ eventsMs, expiresAtMs }: RecordEventsSettings, components: RecordEventsComponents) {
    this.#with = components;
    this.#expiresAtMs = expiresAtMs;
    this.#sentAtMs = components.clock.monotonicMs();
    this.#endsAtMs = this.#sentAtMs + eventsMs;
    this.#write(reconnectAfter(reconnectMs));
  }

  /** Resolves when it is time for the next page. Rejects if the response ends while it is full. */
  async send({ reset, waiting, records, position, isReady }: RecordPage): Promise<void> {
    const { response, ended, clock } = this.#with;
    this.#endIfExpired();
    // A browser takes an event together with its id, or neither. JSON has no line breaks.
    const event = (type: string, data: string): string => `event: ${type}\ndata: ${data}\nid: ${position}\n\n`;
    const data = JSON.stringify(reset === undefined ? records.map(recordJson) : { reason: reset });
    const ready = isReady ? event('ready', '{}') : '';
    const type = reset === undefined ? 'records' : 'reset';
    const text = waiting === undefined ? event(type, data) + ready : waitingEvent(waiting, position);
    if (!this.#write(text)) await once(response, 'drain', { signal: ended.signal });
    await sleep(Math.max(0, Math.floor((position.length - data.length) / idBytesPerMs)), clock, ended.signal);
  }

  onTick(): void {
    const nowMs = this.#with.clock.monotonicMs();
    this.#endIfExpired();
    if (nowMs >= this.#endsAtMs) this.end();
    else if (nowMs - this.#sentAtMs >= keepAliveMs) this.#write(keepAlive);
  }

  /** @param denial why the client may not continue */
  end(denial?: string): void {
    const { response, ended } = this.#with;
    if (ended.signal.aborted) return;
    if (denial !== undefined) this.#write(expired(denial));
    ended.abort(clientGone);
    response.end();
  }

  #endIfExpired(): void {
    if (this.#expiresAtMs <= this.#with.clock.wallMs()) this.end('the token has expired');
  }

  /** @returns whether the response has space for more */
  #write(text: string | Buffer): boolean {
    const { response, ended, clock } = this.#with;
    this.#sentAtMs = clock.monotonicMs();
    // A write after the end would end the process.
    return !ended.signal.aborted && response.write(text);
  }
}

/** The fields have the same names as in `commitlog consume --output ndjson`. */
function recordJson({ partition, offset, timeMs, key, value, isLocal }: KeyedRecord): object {
  const json: Record<string, unknown> = { partition, offset, timeMs };
  if (key !== undefined) addBytes(json, 'key', key);
  if (value === undefined) json.tombstone = true;
  else addBytes(json, 'value', value);
  if (isLocal) json.local = true;
  return json;
}

/** Adds bytes to an object as text, or in base64 if they are not UTF-8. */
export function addBytes(json: Record<string, unknown>, name: string, bytes: Buffer): void {
  if (isUtf8(bytes)) json[name] = bytes.toString();
  else json[`${name}Base64`] = bytes.toString('base64');
}
