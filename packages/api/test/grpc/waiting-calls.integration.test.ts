import { describe, expect, it } from 'vitest';
import { logV1 } from '../../src/index.js';
import { failureOf, openChannel, produceRequest, serve } from '../rig.js';

/** A channel with 4,096 calls, which the server answers after `release`. */
async function fullChannel() {
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const values: string[] = [];
  const { target } = await serve({
    async produce({ record }) {
      values.push(Buffer.from(record!.value).toString());
      await released;
      return { offset: 0n };
    },
  });
  const channel = openChannel(target);
  const log = channel.client(logV1.LogDefinition);
  const running = new AbortController();
  const first = log.produce(produceRequest('first'), { signal: running.signal });
  const all = Promise.allSettled([first, ...Array.from({ length: 4095 }, () => log.produce(produceRequest('')))]);
  return { channel, log, values, release, all, endFirst: () => running.abort() };
}

describe('a call that waits for room in its channel', () => {
  it('ends at its deadline or by its signal, and is never sent', async () => {
    const { log, values, release, all } = await fullChannel();
    const ended = new AbortController();
    const late = failureOf(log.produce(produceRequest('waited'), { timeoutMs: 1 }));
    const cancelled = failureOf(log.produce(produceRequest('waited'), { signal: ended.signal }));
    ended.abort('left');
    expect(await cancelled).toMatchObject({ code: 'CANCELLED', cause: 'left' });
    expect(await late).toMatchObject({ code: 'DEADLINE_EXCEEDED' });
    const last = log.produce(produceRequest('last'));
    release();
    await Promise.all([all, last]);
    expect(values.filter((value) => value !== '')).toEqual(['first', 'last']);
  });

  it('ends with CANCELLED if the channel was closed meanwhile', async () => {
    const { channel, log, release, all, endFirst } = await fullChannel();
    const waiting = failureOf(log.produce(produceRequest('waited')));
    endFirst();
    channel.close();
    release();
    expect(await waiting).toMatchObject({ code: 'CANCELLED', message: 'the channel was closed' });
    await all;
  });
});
