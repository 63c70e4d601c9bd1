import { setTimeout as sleep } from 'node:timers/promises';
import { forEachNumber, rateSince } from '../../../scripts/kit/load.js';
import { Latencies, type LatencySummary } from '../../../scripts/kit/statistics.js';
import { HttpConnection, type HttpRequest } from './connection.js';
import { listen } from './listen.js';

export interface Speed extends LatencySummary {
  readonly perSecond: number;
}

/** What was measured of one server. */
export interface HttpResult {
  /** Streams created by 64 clients at a time. */
  readonly createsPerSecond: number;
  /** One client appends to one stream, one record at a time. */
  readonly one: Speed;
  /** The first append to a stream, which may have to choose the nodes that store the stream. */
  readonly firstAppend: LatencySummary;
  /** The same for 64 new streams at a time. */
  readonly firstAppends64: LatencySummary;
  /** 64 clients append to a stream each. */
  readonly streams64: Speed;
  /** From the start of an append until a reader has the record. */
  readonly sse: LatencySummary & { readonly readers: number };
  /** Reading a stream of 256-byte records from its start. */
  readonly readMbPerSecond: number;
}

const record = Buffer.alloc(256, 'x');
const binary = { 'content-type': 'application/octet-stream' };
const clients = 64;
/** Number of times that each client creates a stream and appends to it, with all others. */
const roundsTogether = 5;
/** A number instead of a time, because a cluster has at most 20,000 streams. */
const createsPerRound = 5000;
const sseReaders = 100;
const sseEveryMs = 50;
/** Number of events before the measured ones, so that their code is compiled. */
const sseWarmUp = 500;
/** A POST of the stream to read, and their number: 32 MB together. */
const [recordsPerPost, posts] = [1000, 125];

/** Measures a server at several addresses below which streams can be created. */
export async function measureServer(bases: readonly URL[], measuredMs: number): Promise<HttpResult> {
  const connections = await Promise.all(
    Array.from({ length: clients }, (_, at) => HttpConnection.open(bases[at % bases.length]!)),
  );
  const pathOf = (name: string): string => `${bases[0]!.pathname}${name}`;
  const create = (name: string, headers: HttpRequest['headers'] = binary): HttpRequest => ({
    method: 'PUT',
    path: pathOf(name),
    headers: headers!,
  });
  const append = (name: string): HttpRequest => ({ method: 'POST', path: pathOf(name), headers: binary, body: record });
  try {
    const createAll = (prefix: string): Promise<number> =>
      rateOf(connections, createsPerRound, (at) => create(`${prefix}-${at}`));
    // A new process spends half of its first seconds on compiling.
    for (const prefix of ['cold', 'warm']) await createAll(prefix);
    const createsPerSecond = await createAll('new');
    const firsts = new Latencies();
    for (let at = 0; at < clients; at += 1) {
      await connections[at]!.send(create(`own-${at}`));
      const startMs = performance.now();
      await connections[at]!.send(append(`own-${at}`));
      firsts.add(performance.now() - startMs);
    }
    return {
      createsPerSecond,
      firstAppend: firsts.summary(),
      firstAppends64: await measureTogether(connections, (name) => [create(name), append(name)]),
      one: await run(connections.slice(0, 1), measuredMs, () => append('own-0')),
      streams64: await run(connections, measuredMs, (at) => append(`own-${at}`)),
      sse: await measureEvents(bases, measuredMs, connections[0]!, { create: create('live'), path: pathOf('live') }),
      readMbPerSecond: await measureReading(connections[0]!, create('long', json), pathOf('long')),
    };
  } finally {
    for (const connection of connections) connection.close();
  }
}

const json = { 'content-type': 'application/json' };

/** Each client creates a stream, and all of them append their first records at the same time. */
async function measureTogether(
  connections: readonly HttpConnection[],
  requestsOf: (name: string) => readonly [create: HttpRequest, append: HttpRequest],
): Promise<LatencySummary> {
  const latencies = new Latencies();
  for (let round = 0; round < roundsTogether; round += 1) {
    const requests = connections.map((_, at) => requestsOf(`together-${round}-${at}`));
    await Promise.all(connections.map((connection, at) => connection.send(requests[at]![0])));
    const startMs = performance.now();
    await Promise.all(
      connections.map(async (connection, at) => {
        await connection.send(requests[at]![1]);
        latencies.add(performance.now() - startMs);
      }),
    );
  }
  return latencies.summary();
}

/** Sends a number of requests, one at a time on each connection. @returns requests per second */
async function rateOf(
  connections: readonly HttpConnection[],
  count: number,
  request: (at: number) => HttpRequest,
): Promise<number> {
  const beganMs = performance.now();
  await forEachNumber({ count, inFlight: connections.length }, (at, caller) => connections[caller]!.send(request(at)));
  return rateSince(beganMs, count);
}

/** Sends requests on all connections, one at a time on each. */
async function run(
  connections: readonly HttpConnection[],
  measuredMs: number,
  request: (connection: number) => HttpRequest,
): Promise<Speed> {
  // The warm-up lasts as long as the measurement, so that the server's code is compiled.
  const beganMs = performance.now() + measuredMs;
  const latencies = new Latencies();
  let answered = 0;
  const repeat = async (connection: HttpConnection, at: number): Promise<void> => {
    for (let startMs = performance.now(); startMs - beganMs < measuredMs;) {
      await connection.send(request(at));
      const endMs = performance.now();
      if (startMs >= beganMs) {
        latencies.add(endMs - startMs);
        answered += 1;
      }
      startMs = endMs;
    }
  };
  await Promise.all(connections.map(repeat));
  return { perSecond: rateSince(beganMs, answered), ...latencies.summary() };
}

/** Appends the time to a stream at a fixed rate. Its readers compare it with theirs. */
async function measureEvents(
  bases: readonly URL[],
  measuredMs: number,
  writer: HttpConnection,
  { create, path }: { readonly create: HttpRequest; readonly path: string },
): Promise<HttpResult['sse']> {
  const text = { 'content-type': 'text/plain' };
  await writer.send({ ...create, headers: text });
  // `firstAppend` shows how long the first one takes.
  const { headers } = await writer.send({ method: 'POST', path, headers: text, body: record });
  let latencies = new Latencies();
  let received = 0;
  const timesIn = (): ((text: string) => void) => {
    let rest = '';
    return (text) => {
      const endMs = performance.now();
      rest += text;
      const end = rest.lastIndexOf(';') + 1;
      for (const [, sentMs] of rest.slice(0, end).matchAll(/sent=([\d.]+);/g)) {
        latencies.add(endMs - Number(sentMs));
        received += 1;
      }
      rest = rest.slice(end);
    };
  };
  const events = `${path}?offset=${headers.get('stream-next-offset')}&live=sse`;
  const readers = await Promise.all(
    Array.from({ length: sseReaders }, (_, at) => listen(bases[at % bases.length]!, events, timesIn())),
  );
  const send = async (appends: number, pauseMs: number): Promise<void> => {
    received = 0;
    latencies = new Latencies();
    for (let sent = 0; sent < appends; sent += 1) {
      const body = Buffer.from(`sent=${performance.now()};`.padEnd(record.length));
      await writer.send({ method: 'POST', path, headers: text, body });
      await sleep(pauseMs);
    }
    const expected = appends * sseReaders;
    for (let waitedMs = 0; received < expected && waitedMs < 10_000; waitedMs += 10) await sleep(10);
    if (received !== expected) throw new Error(`expected ${expected} events, got ${received}`);
  };
  try {
    await send(sseWarmUp, 1);
    await send(Math.ceil(measuredMs / sseEveryMs), sseEveryMs);
  } finally {
    for (const close of readers) close();
  }
  return { readers: sseReaders, ...latencies.summary() };
}

async function measureReading(connection: HttpConnection, create: HttpRequest, path: string): Promise<number> {
  await connection.send(create);
  const body = Buffer.from(JSON.stringify(Array.from({ length: recordsPerPost }, () => 'x'.repeat(254))));
  for (let post = 0; post < posts; post += 1) await connection.send({ method: 'POST', path, headers: json, body });
  const startMs = performance.now();
  let bytes = 0;
  let offset = '-1';
  for (;;) {
    const { headers, body: page } = await connection.send({ method: 'GET', path: `${path}?offset=${offset}` });
    bytes += page.length;
    offset = headers.get('stream-next-offset')!;
    if (headers.get('stream-up-to-date') === 'true') break;
  }
  if (bytes < recordsPerPost * posts * record.length) throw new Error(`the stream has only ${bytes} bytes`);
  return Math.round(bytes / 1000 / (performance.now() - startMs));
}
