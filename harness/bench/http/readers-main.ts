/**
 * Measures what 5,000 readers with server-sent events cost one of three nodes.
 *
 *     pnpm bench http-readers [--readers N] [--streams N] [--json]
 *
 * By default each one reads a stream of its own, and records are appended to a few of them. With
 * --json the last line of standard output is `{ "readers", "streams", "grownMb", "totalMb",
 * "idleCorePercent" }`: how much the node's process has grown, what it uses then, and how busy it
 * is while nothing is appended.
 */
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { integerFlag } from '../../../scripts/flags.mjs';
import { until } from '../../cluster/until.js';
import { HttpNodes } from '../../http/nodes.js';
import { cleanUpOf } from '../clean-up.js';
import { HttpConnection } from './connection.js';
import { listen } from './listen.js';

const { values: flags } = parseArgs({
  options: {
    readers: { type: 'string' },
    streams: { type: 'string' },
    json: { type: 'boolean', default: false },
  },
});
const readers = integerFlag('--readers', flags.readers, 1, 10_000) ?? 5000;
const streams = integerFlag('--streams', flags.streams, 1, readers) ?? readers;
/** Streams that are appended to. */
const usedStreams = Math.min(50, streams);
const recordsPerStream = 5;
const workers = 64;
const idleMs = 5000;
const arriveMsMax = 30_000;
const json = { 'content-type': 'application/json' };
/** The only letter of its kind in what a reader receives. */
const mark = 'Z';
const body = Buffer.from(JSON.stringify(mark.padEnd(254)));

const dir = await mkdtemp(join(tmpdir(), 'commitlog-http-'));
const nodes = await HttpNodes.start(dir);
const cleanUp = cleanUpOf(nodes, dir);
const connections: Pick<HttpConnection, 'close'>[] = [];
try {
  const outcome = await measure(nodes.urls[0]!);
  console.log(flags.json ? JSON.stringify(outcome) : outcome);
} finally {
  for (const connection of connections) connection.close();
  await cleanUp();
}

async function measure(url: URL): Promise<object> {
  const pathOf = (stream: number): string => `/streams/chat/${stream}`;
  const writers = await Promise.all(Array.from({ length: workers }, () => open(url)));
  await each(streams, async (stream, worker) => {
    const at = { path: pathOf(stream), headers: json };
    await writers[worker]!.send({ ...at, method: 'PUT' });
    // The first append to a stream takes longer, and the events last for a minute.
    if (stream < usedStreams) await writers[worker]!.send({ ...at, method: 'POST', body });
  });
  const before = await nodes.usage(0);
  let received = 0;
  await each(readers, async (reader) => {
    const close = await listen(url, `${pathOf(reader % streams)}?offset=-1&live=sse`, (text) => {
      received += text.split(mark).length - 1;
    });
    connections.push({ close });
  });
  const connected = await nodes.usage(0);
  await sleep(idleMs);
  const idle = await nodes.usage(0);
  await each(usedStreams, async (stream, worker) => {
    for (let record = 0; record < recordsPerStream; record += 1) {
      await writers[worker]!.send({ method: 'POST', path: pathOf(stream), headers: json, body });
    }
  });
  const usedReaders = Array.from({ length: readers }, (_, reader) => reader % streams).filter((at) => at < usedStreams);
  const expected = usedReaders.length * (recordsPerStream + 1);
  await until(`${expected} records arrive`, async () => received >= expected, arriveMsMax);
  const after = await nodes.usage(0);
  return {
    readers,
    streams,
    grownMb: megabytes(after.memoryBytes - before.memoryBytes),
    totalMb: megabytes(after.memoryBytes),
    idleCorePercent: Math.round(((idle.cpuMs - connected.cpuMs) / idleMs) * 100),
  };
}

/** Handles the numbers below `count`, 64 at a time. */
async function each(count: number, handle: (at: number, worker: number) => Promise<void>): Promise<void> {
  let next = 0;
  const work = async (worker: number): Promise<void> => {
    while (next < count) {
      next += 1;
      await handle(next - 1, worker);
    }
  };
  await Promise.all(Array.from({ length: workers }, (_, worker) => work(worker)));
}

async function open(url: URL): Promise<HttpConnection> {
  const connection = await HttpConnection.open(url);
  connections.push(connection);
  return connection;
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1e6);
}
