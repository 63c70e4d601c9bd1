import { strict as assert } from 'node:assert';
import { constants } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { always, type Case } from '../case.js';
import type { Ground } from '../ground.js';
import { framed, RawConnection } from '../raw.js';

async function withRaw(ground: Ground, act: (raw: RawConnection) => Promise<unknown>): Promise<void> {
  const raw = new RawConnection(ground);
  try {
    await act(raw);
  } finally {
    raw.close();
  }
  await ground.eventually('all calls have ended', ({ openCalls }) => openCalls === 0);
}

/** An empty request. */
const fromTheStart = framed(Buffer.alloc(0));

/** Authenticated clients that waste resources. */
export const streamCases: readonly Case[] = [
  always('a thousand RPCs on one connection: those over the limit are refused', (ground) =>
    withRaw(ground, async (raw) => {
      // Node.js reports refused streams as an error of the connection, so read the limit first.
      await new Promise((resolve) => raw.session.once('remoteSettings', resolve));
      const { maxConcurrentStreams } = raw.session.remoteSettings;
      assert.ok(maxConcurrentStreams! <= 1000, `${maxConcurrentStreams} streams are allowed`);
      for (let at = 0; at < 1000; at += 1) raw.open('/log.v1.Log/ProduceStream');
      const { openCalls } = await ground.eventually('the RPCs are open', (report) => report.openCalls >= 100);
      assert.ok(openCalls <= maxConcurrentStreams!, `${openCalls} calls are open`);
      await ground.callAsAlice();
    }),
  ),
  always('ten thousand RPCs reset immediately (CVE-2023-44487): others are served', (ground) =>
    withRaw(ground, async (raw) => {
      for (let round = 0; round < 100 && !raw.session.destroyed; round += 1) {
        for (let at = 0; at < 100 && !raw.session.destroyed; at += 1) {
          raw.open('/log.v1.Log/ProduceStream').close(constants.NGHTTP2_CANCEL);
        }
        await sleep(1);
      }
      await ground.callAsAlice();
    }),
  ),
  always('a consumer that reads nothing: bounded memory', (ground) =>
    withRaw(ground, async (raw) => {
      for (let at = 0; at < 20; at += 1) {
        const stream = raw.open('/log.v1.Log/Read');
        stream.end(fromTheStart);
        stream.pause();
      }
      await ground.eventually('the streams are open', ({ openCalls }) => openCalls >= 20);
      for (let time = 0; time < 20; time += 1) {
        await ground.callAsAlice();
        await sleep(50);
      }
    }),
  ),
  always('headers of a megabyte, or ten thousand headers: refused', async (ground) => {
    const many = Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [`x-${at}`, 'x']));
    for (const headers of [{ 'x-long': 'x'.repeat(1_000_000) }, many]) {
      await withRaw(ground, async (raw) => {
        const answered = raw.call('/log.v1.Log/Produce', framed(Buffer.alloc(0)), headers);
        const { status } = await answered.catch(() => ({ status: undefined }));
        assert.notEqual(status, 0);
      });
    }
  }),
  always('many pings: others are served', (ground) =>
    withRaw(ground, async (raw) => {
      await new Promise((resolve) => raw.session.once('remoteSettings', resolve));
      for (let round = 0; round < 500 && !raw.session.destroyed; round += 1) {
        for (let at = 0; at < 10 && !raw.session.destroyed; at += 1) raw.session.ping(() => {});
        await sleep(1);
      }
    }),
  ),
  always('a thousand connections in succession: all are released', async (ground) => {
    const before = await ground.report();
    for (let round = 0; round < 100; round += 1) {
      const batch = Array.from({ length: 10 }, () => new RawConnection(ground));
      await Promise.all(batch.map(({ session }) => new Promise((resolve) => session.once('connect', resolve))));
      for (const raw of batch) raw.close();
    }
    await ground.eventually('all connections are released', ({ tls }) => tls.connections <= before.tls.connections);
  }),
];
