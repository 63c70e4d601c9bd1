import { ApiError, type CallSettings } from '@commitlog/api';
import type { ForwardedCall } from '@commitlog/cluster';
import { untilAborted } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { senderTo } from '../src/group-forwarding.js';

type Parts = AsyncIterable<{ readonly part: Uint8Array }>;

/** Sends a call to the node `n1`, which answers as given. */
function sent(answer: (signal: AbortSignal) => Parts) {
  const [clock, client, release] = [new SimulatedClock(), new AbortController(), vi.fn<() => void>()];
  const cluster = { coordinator: 'n1' };
  const service = {
    callKafkaGroups: vi.fn<(request: unknown, settings: CallSettings) => Parts>((_, { signal }) => answer(signal!)),
  };
  const send = senderTo('n1', {
    caller: {
      ...{ principal: { kind: 'client', subject: 'test' }, mayUse: () => true, signal: client.signal },
      ...{ deadlineMs: Number.POSITIVE_INFINITY, timesForwarded: 0 },
    },
    forwarding: {
      open: (_, { signal }) =>
        ({ channel: { client: () => service }, settings: { signal }, release }) as unknown as ForwardedCall,
    },
    coordinator: () => cluster.coordinator,
    clock,
  });
  const outcome = send(Buffer.from('call')).then(String, (error: unknown) => error);
  return { outcome, clock, client, cluster, service, release };
}

async function* hanging(signal: AbortSignal): Parts {
  yield await untilAborted(new Promise<never>(() => {}), signal).catch(() =>
    Promise.reject(new ApiError('CANCELLED', 'over')),
  );
}

async function* failing(error: ApiError): Parts {
  yield await Promise.reject(error);
}

it('joins the parts of an answer', async () => {
  const { outcome, release } = sent(async function* () {
    for (const text of ['an', 'swer']) yield { part: Buffer.from(text) };
  });
  expect(await outcome).toBe('answer');
  expect(release).toHaveBeenCalledOnce();
});

it('waits for a node until another one coordinates', async () => {
  const { outcome, clock, cluster, service, release } = sent(hanging);
  clock.advance(600_000);
  expect(service.callKafkaGroups.mock.lastCall?.[1].signal?.aborted).toBe(false);
  cluster.coordinator = 'n2';
  clock.advance(250);
  expect(await outcome).toMatchObject({ code: 'NOT_COORDINATOR' });
  expect(release).toHaveBeenCalledOnce();
});

it('ends a call when its client leaves', async () => {
  const { outcome, client, release } = sent(hanging);
  client.abort();
  await outcome;
  expect(release).toHaveBeenCalledOnce();
});

it('lets the client retry after any failure of the call', async () => {
  const { outcome } = sent(() => failing(new ApiError('RESOURCE_EXHAUSTED', 'too many calls')));
  expect(await outcome).toMatchObject({ code: 'NOT_COORDINATOR' });
});
