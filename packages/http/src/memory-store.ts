import { type Clock, defaultContentType, isJson, mediaTypeOf } from '@commitlog/runtime';
import { StreamError } from './errors.js';
import type {
  Append,
  AppendResult,
  Caller,
  CreatedStream,
  Follow,
  Fork,
  NewStream,
  Page,
  ProducerRequest,
  Read,
  StreamSettings,
  StreamState,
  StreamStore,
} from './stream-store.js';

interface Stream {
  readonly id: string;
  readonly settings: StreamSettings;
  readonly fork: Fork | undefined;
  /** The records below `base` are those of this stream. */
  readonly source: Stream | undefined;
  readonly base: number;
  readonly values: Uint8Array[];
  readonly producers: Map<string, { epoch: number; sequence: number }>;
  readonly waiting: Set<() => void>;
  forks: number;
  lastUsedMs: number;
  streamSequence: string | undefined;
  isClosed: boolean;
  /** Its forks still need the records. */
  isDeleted: boolean;
}

/** Keeps streams in memory, for tests and to try the protocol. Nothing survives the process. */
export class MemoryStreamStore implements StreamStore {
  readonly #clock: Clock;
  readonly #streams = new Map<string, Stream>();
  #created = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  async create(name: string, wanted: NewStream): Promise<CreatedStream> {
    const existing = this.#find(name);
    if (existing !== undefined) {
      requireSame(name, existing, wanted);
      return { ...stateOf(existing), isNew: false };
    }
    const { values = [], isClosed = false } = wanted;
    const source = wanted.fork === undefined ? undefined : this.#source(wanted.fork.source);
    const fork = source === undefined ? undefined : { offset: endOf(source), ...wanted.fork! };
    const shared = source === undefined ? { base: 0, copied: [] } : sharedPart(source, fork!);
    this.#created += 1;
    const stream: Stream = {
      // Browsers keep ETags for longer than this process runs.
      id: `${Math.floor(this.#clock.wallMs()).toString(36)}-${this.#created}`,
      settings: settingsOf(wanted, source),
      fork,
      source,
      base: shared.base,
      values: [...shared.copied, ...values],
      producers: new Map(),
      waiting: new Set(),
      forks: 0,
      lastUsedMs: this.#clock.wallMs(),
      streamSequence: undefined,
      isClosed,
      isDeleted: false,
    };
    if (source !== undefined) source.forks += 1;
    this.#streams.set(name, stream);
    return { ...stateOf(stream), isNew: true };
  }

  async describe(name: string): Promise<StreamState> {
    return stateOf(this.#get(name));
  }

  async append(name: string, request: Append, { subject }: Caller): Promise<AppendResult> {
    const stream = this.#use(name);
    const append = ownedBy(subject, request);
    const refusal = judge(stream, append);
    if (refusal !== undefined) return refusal;
    const { values, close, producer, streamSequence } = append;
    for (const value of values) stream.values.push(value);
    if (producer !== undefined) stream.producers.set(producer.id, { ...producer });
    if (streamSequence !== undefined) stream.streamSequence = streamSequence;
    if (close === true) stream.isClosed = true;
    wake(stream);
    return { outcome: 'appended', end: endOf(stream), isClosed: stream.isClosed };
  }

  async delete(name: string): Promise<void> {
    this.#remove(name, this.#get(name));
  }

  async read(name: string, { from, bytesMax }: Read): Promise<Page> {
    return pageOf(this.#use(name), from, bytesMax);
  }

  async *follow(name: string, { from, bytesMax }: Follow, { signal }: Caller): AsyncGenerator<Page, void, undefined> {
    let next = from;
    for (;;) {
      const stream = this.#use(name);
      const page = pageOf(stream, next, bytesMax);
      if (page.values.length > 0 || page.isClosed) yield page;
      if (page.isClosed) return;
      next = page.next;
      if (page.isAtEnd) await grown(stream, signal);
    }
  }

  #find(name: string): Stream | undefined {
    const stream = this.#streams.get(name);
    if (stream === undefined || stream.isDeleted) return stream;
    const { ttlSeconds = Number.POSITIVE_INFINITY, expiresAtMs = Number.POSITIVE_INFINITY } = stream.settings;
    if (this.#clock.wallMs() < Math.min(stream.lastUsedMs + ttlSeconds * 1000, expiresAtMs)) return stream;
    this.#remove(name, stream);
    return this.#streams.get(name);
  }

  #get(name: string): Stream {
    const stream = this.#find(name);
    if (stream === undefined) throw new StreamError('not-found', `there is no stream "${name}": create it with PUT`);
    if (stream.isDeleted) throw new StreamError('deleted', `the stream "${name}" was deleted`);
    return stream;
  }

  #use(name: string): Stream {
    const stream = this.#get(name);
    stream.lastUsedMs = this.#clock.wallMs();
    return stream;
  }

  #source(name: string): Stream {
    const stream = this.#find(name);
    if (stream === undefined) throw new StreamError('source-not-found', `there is no stream "${name}" to fork`);
    if (stream.isDeleted) throw new StreamError('source-deleted', `the stream "${name}" was deleted: fork another one`);
    return stream;
  }

  #remove(name: string, stream: Stream): void {
    stream.isDeleted = true;
    wake(stream);
    if (stream.forks > 0) return;
    this.#streams.delete(name);
    const { source, fork } = stream;
    if (source === undefined) return;
    source.forks -= 1;
    if (source.forks === 0 && source.isDeleted) this.#remove(fork!.source, source);
  }
}

function requireSame(name: string, existing: Stream, wanted: NewStream): void {
  if (existing.isDeleted) {
    throw new StreamError('exists', `the stream "${name}" was deleted, but its forks still exist: delete them first`);
  }
  const { settings, fork, source, isClosed } = existing;
  const { contentType, ttlSeconds, expiresAtMs } = settingsOf(wanted, source);
  const isSame =
    mediaTypeOf(contentType) === mediaTypeOf(settings.contentType) &&
    ttlSeconds === settings.ttlSeconds &&
    expiresAtMs === settings.expiresAtMs &&
    (wanted.isClosed ?? false) === isClosed &&
    wanted.fork?.source === fork?.source &&
    (wanted.fork?.offset === undefined || wanted.fork.offset === fork?.offset) &&
    (wanted.fork?.subOffset ?? 0) === (fork?.subOffset ?? 0);
  if (isSame) return;
  throw new StreamError('exists', `the stream "${name}" exists with other settings: use them, or another name`);
}

/** The settings of a new stream. A fork has those of its source, unless the request has others. */
function settingsOf(wanted: NewStream, source: Stream | undefined): StreamSettings {
  const { contentType = source?.settings.contentType ?? defaultContentType } = wanted;
  if (source !== undefined && mediaTypeOf(contentType) !== mediaTypeOf(source.settings.contentType)) {
    throw new StreamError('content-type', `a fork has the content type of its source, ${source.settings.contentType}`);
  }
  const hasExpiry = wanted.ttlSeconds !== undefined || wanted.expiresAtMs !== undefined;
  const { ttlSeconds, expiresAtMs } = hasExpiry ? wanted : (source?.settings ?? {});
  return {
    contentType,
    ...(ttlSeconds !== undefined && { ttlSeconds }),
    ...(expiresAtMs !== undefined && { expiresAtMs }),
  };
}

/** What a fork shares with its source, and the part of a record that is copied. */
function sharedPart(
  source: Stream,
  { offset = endOf(source), subOffset = 0 }: Fork,
): {
  readonly base: number;
  readonly copied: readonly Uint8Array[];
} {
  const countsRecords = isJson(source.settings.contentType);
  const base = countsRecords ? offset + subOffset : offset;
  const copied = countsRecords || subOffset === 0 ? undefined : valueAt(source, offset);
  if (base > endOf(source) || subOffset > (copied?.length ?? subOffset)) {
    throw new StreamError('invalid', 'the fork begins after the end of its source: use an earlier offset');
  }
  if (copied === undefined && !countsRecords && subOffset > 0) {
    throw new StreamError('invalid', 'there is no record at Stream-Fork-Offset whose part could be copied');
  }
  return { base, copied: copied === undefined ? [] : [copied.subarray(0, subOffset)] };
}

function valueAt(stream: Stream, offset: number): Uint8Array | undefined {
  const { base, source, values } = stream;
  return offset < base ? valueAt(source!, offset) : values[offset - base];
}

function endOf({ base, values }: Stream): number {
  return base + values.length;
}

function stateOf(stream: Stream): StreamState {
  return { ...stream.settings, id: stream.id, end: endOf(stream), isClosed: stream.isClosed };
}

/** @returns why a request does not take effect */
function judge(
  stream: Stream,
  { values, contentType, producer, streamSequence, close }: Append,
): AppendResult | undefined {
  const { isClosed, settings } = stream;
  const end = endOf(stream);
  if (isClosed) {
    const refusal = producer === undefined ? undefined : judgeProducer(stream, producer);
    if (refusal?.outcome === 'duplicate') return refusal;
    return values.length === 0 && close === true && producer === undefined ? undefined : { outcome: 'closed', end };
  }
  if (values.length > 0 && mediaTypeOf(contentType ?? '') !== mediaTypeOf(settings.contentType)) {
    return { outcome: 'content-type', contentType: settings.contentType };
  }
  const refusal = producer === undefined ? undefined : judgeProducer(stream, producer);
  if (refusal !== undefined) return refusal;
  const { streamSequence: last } = stream;
  const isRepeated = streamSequence !== undefined && last !== undefined && streamSequence <= last;
  return isRepeated ? { outcome: 'stream-sequence', last } : undefined;
}

/** Producers belong to subjects. A header of HTTP contains no line feed. */
function ownedBy(subject: string, append: Append): Append {
  const { producer } = append;
  return producer === undefined ? append : { ...append, producer: { ...producer, id: `${producer.id}\n${subject}` } };
}

function judgeProducer(stream: Stream, { id, epoch, sequence }: ProducerRequest): AppendResult | undefined {
  const last = stream.producers.get(id);
  if (last !== undefined && epoch < last.epoch) return { outcome: 'fenced', epoch: last.epoch };
  if (last !== undefined && epoch > last.epoch) return sequence === 0 ? undefined : { outcome: 'epoch-start' };
  const expected = last === undefined ? 0 : last.sequence + 1;
  if (sequence > expected) return { outcome: 'gap', expected };
  if (sequence === expected) return undefined;
  return { outcome: 'duplicate', end: endOf(stream), isClosed: stream.isClosed, sequence: expected - 1 };
}

function pageOf(stream: Stream, from: number | 'end', bytesMax: number): Page {
  const end = endOf(stream);
  if (from !== 'end' && from > end) {
    throw new StreamError('invalid', `the offset is after the end: is it from a deleted stream? Start again with -1`);
  }
  const values: Uint8Array[] = [];
  let next = from === 'end' ? end : from;
  for (let bytes = 0; next < end; next += 1) {
    const value = valueAt(stream, next)!;
    bytes += value.length;
    if (bytes > bytesMax && values.length > 0) break;
    values.push(value);
  }
  const isAtEnd = next === end;
  return { ...stream.settings, id: stream.id, values, next, isAtEnd, isClosed: isAtEnd && stream.isClosed };
}

function wake({ waiting }: Stream): void {
  for (const resolve of waiting) resolve();
  waiting.clear();
}

async function grown({ waiting }: Stream, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted();
  await new Promise<void>((resolve, reject) => {
    const abort = () => {
      waiting.delete(settle);
      reject(signal.reason as Error);
    };
    const settle = () => {
      signal.removeEventListener('abort', abort);
      resolve();
    };
    signal.addEventListener('abort', abort, { once: true });
    waiting.add(settle);
  });
}
