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

import { setTimeout as sleep } from 'node:timers/promises';
import { anyText, integer, readFlags } from '../../../scripts/kit/flags.js';
import { integerFlag } from '../../../scripts/kit/integer-flag.mjs';
import { forEachNumber } from '../../../scripts/kit/load.js';
import { printResult } from '../../../scripts/kit/output.js';
import { sum } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { coreMeter, rssBytesOf } from '../../cluster/process-use.js';
import { until } from '../../cluster/waiting.js';
import { launchHttp, urlsOf } from '../../http/nodes.js';
import { HttpConnection } from './connection.js';
import { listen } from './listen.js';

const flags = readFlags('pnpm bench http-readers', {
  readers: integer({ min: 1, max: 10_000, default: 5000 }),
  streams: anyText('N'),
});
const { readers } = flags;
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

exitOnInterrupt();
const cluster = await launchHttp();
const measured = [cluster.node('n1')];
const connections: Pick<HttpConnection, 'close'>[] = [];
printResult(flags, await measure(urlsOf(cluster)[0]!));
for (const connection of connections) connection.close();
await cluster.stop();

async function measure(url: URL): Promise<object> {
  const pathOf = (stream: number): string => `/streams/chat/${stream}`;
  const writers = await Promise.all(Array.from({ length: workers }, () => open(url)));
  await forEachNumber({ count: streams, inFlight: workers }, async (stream, worker) => {
    const at = { path: pathOf(stream), headers: json };
    await writers[worker]!.send({ ...at, method: 'PUT' });
    // The first append to a stream takes longer, and the events last for a minute.
    if (stream < usedStreams) await writers[worker]!.send({ ...at, method: 'POST', body });
  });
  const bytesBefore = sum(await rssBytesOf(measured));
  let received = 0;
  await forEachNumber({ count: readers, inFlight: workers }, async (reader) => {
    const close = await listen(url, `${pathOf(reader % streams)}?offset=-1&live=sse`, (text) => {
      received += text.split(mark).length - 1;
    });
    connections.push({ close });
  });
  const usedCores = await coreMeter(measured);
  await sleep(idleMs);
  const idleCores = await usedCores();
  await forEachNumber({ count: usedStreams, inFlight: workers }, async (stream, worker) => {
    for (let record = 0; record < recordsPerStream; record += 1) {
      await writers[worker]!.send({ method: 'POST', path: pathOf(stream), headers: json, body });
    }
  });
  const usedReaders = Array.from({ length: readers }, (_, reader) => reader % streams).filter((at) => at < usedStreams);
  const expected = usedReaders.length * (recordsPerStream + 1);
  await until(`${expected} records arrive`, async () => received >= expected, { timeoutMs: arriveMsMax });
  const bytesAfter = sum(await rssBytesOf(measured));
  return {
    readers,
    streams,
    grownMb: megabytes(bytesAfter - bytesBefore),
    totalMb: megabytes(bytesAfter),
    idleCorePercent: Math.round(idleCores * 100),
  };
}

async function open(url: URL): Promise<HttpConnection> {
  const connection = await HttpConnection.open(url);
  connections.push(connection);
  return connection;
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1e6);
}
