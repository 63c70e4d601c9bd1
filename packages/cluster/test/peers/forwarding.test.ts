import { type CallContext, ChannelCredentials } from '@commitlog/api';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { Forwarding, ofThisNode } from '../../src/peers/forwarding.js';

it('opens no call for a client that has left, so that connections stay free', () => {
  const forwarding = new Forwarding({
    addressOf: () => '127.0.0.1:1',
    credentials: ChannelCredentials.createInsecure(),
    clock: new SimulatedClock(),
  });
  const call = (signal: AbortSignal): CallContext =>
    ({
      ...{ principal: { kind: 'client', subject: 'alice' }, timesForwarded: 0, signal },
      deadlineMs: Number.POSITIVE_INFINITY,
    }) as unknown as CallContext;
  const { channel, release } = forwarding.open('n2', call(new AbortController().signal));
  for (let count = 0; count < 200; count += 1) {
    expect(() => forwarding.open('n2', call(AbortSignal.abort(new Error('left'))))).toThrow('left');
  }
  expect(forwarding.open('n2', call(new AbortController().signal)).channel).toBe(channel);
  release();
  forwarding.close();
});

it('closes the connections to former addresses of a node once their calls have ended', () => {
  let address = '';
  const forwarding = new Forwarding({
    addressOf: () => address,
    newChannel: () => ({ close: vi.fn<() => void>() }) as never,
    credentials: ChannelCredentials.createInsecure(),
    clock: new SimulatedClock(),
  });
  const callAt = (next: string) => {
    address = next;
    return forwarding.open('n2', ofThisNode);
  };
  const ended = callAt('first');
  ended.release();
  const running = callAt('second');
  const newest = callAt('third');
  newest.release();
  const closes = () => [ended, running, newest].map(({ channel }) => vi.mocked(channel).close.mock.calls.length);
  expect(closes()).toEqual([1, 0, 0]);
  running.release();
  expect(closes()).toEqual([1, 1, 0]);
});

it('keeps streams off a framed connection that its server may close, as older releases do', () => {
  let hasFrames = false;
  const forwarding = new Forwarding({
    addressOf: () => 'n2:1',
    newChannel: () => ({ hasFrames: () => hasFrames, connectFrames: async () => true }) as never,
    credentials: ChannelCredentials.createInsecure(),
    clock: new SimulatedClock(),
  });
  expect(forwarding.openStream('n2', ofThisNode).settings.framedTo).toBeUndefined();
  hasFrames = true;
  expect(forwarding.openStream('n2', ofThisNode).settings.framedTo).toBe('n2:1');
});
