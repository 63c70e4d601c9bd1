import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { policies } from '../../src/append/policy.js';
import type { Append, QueueComponents } from '../../src/append/queue.js';
import { AppendScheduler } from '../../src/append/scheduler.js';
import type { Appender } from '../../src/routing/routes.js';
import { caller, TurningClock } from '../test-broker.js';

/** What a client does on its connection to each node. */
interface Load {
  readonly batchBytes: number;
  readonly unansweredMax: number;
  /** Time between an answer and the next batch. */
  readonly idleMs: number;
}

interface Share {
  bytesPerSecond: number;
  /** The longest time between two answers on one connection. */
  silenceMs: number;
}

const java: Load = { batchBytes: 16_000, unansweredMax: 5, idleMs: 20 };
const greedy: Load = { batchBytes: 1_000_000, unansweredMax: 4, idleMs: 20 };
const seconds = 60;

/** Three nodes share a machine, which stores their batches in the order of arrival. */
async function sharesOf(loads: readonly Load[], bytesPerSecond: number): Promise<Share[]> {
  const clock = new TurningClock();
  const sleep = (ms: number): Promise<void> => new Promise((resolve) => clock.after(ms, resolve));
  // The other components are used only after a refusal.
  const nodes = [1, 2, 3].map(() => new AppendScheduler({ clock } as unknown as QueueComponents));
  let busyUntilMs = 0;
  const store = (bytes: number): Promise<void> => {
    busyUntilMs = Math.max(busyUntilMs, clock.monotonicMs()) + (1000 * bytes) / bytesPerSecond;
    return sleep(busyUntilMs - clock.monotonicMs());
  };
  const connect = (node: AppendScheduler, { batchBytes, unansweredMax, idleMs }: Load, share: Share): void => {
    const client = node.client();
    const append = appendToNewLog(batchBytes, () => store(batchBytes));
    let answeredMs: number | undefined;
    const keepSending = async (): Promise<void> => {
      for (; ; await sleep(idleMs)) {
        await client.submit(append);
        const nowMs = clock.monotonicMs();
        share.bytesPerSecond += batchBytes / seconds;
        share.silenceMs = Math.max(share.silenceMs, nowMs - (answeredMs ?? nowMs));
        answeredMs = nowMs;
      }
    };
    for (let count = 0; count < unansweredMax; count += 1) void keepSending();
  };
  const shares = loads.map((load) => {
    const share = { bytesPerSecond: 0, silenceMs: 0 };
    for (const node of nodes) connect(node, load, share);
    return share;
  });
  for (let ms = 0; ms < 1000 * seconds; ms += 10) {
    await nextTurn();
    clock.advance(10);
  }
  return shares;
}

function appendToNewLog(bytes: number, send: () => Promise<void>): Append {
  const replica = { member: { isLeader: true, status: {} }, proposeAppends() {} };
  const appender = { replica } as unknown as Appender;
  return {
    log: 'log',
    bytes,
    caller: { ...caller, signal: new AbortController().signal },
    policy: policies.batch,
    waitsFor: 'leader',
    hasProducer: false,
    needsPrevious: false,
    known: () => appender,
    search: async () => appender,
    streamTo: () => undefined,
    obstacleBefore: () => undefined,
    obstacleAfter: async () => undefined,
    send,
  };
}

it.each([
  { count: 3, bytesPerSecond: 5e6 },
  { count: 8, bytesPerSecond: 15e6 },
])("empties Java's buffer within its timeout next to $count greedy clients", async ({ count, bytesPerSecond }) => {
  const [ofJava, ...ofGreedy] = await sharesOf([java, ...Array.from({ length: count }, () => greedy)], bytesPerSecond);
  expect(ofJava!.bytesPerSecond).toBeGreaterThan((32 * 2 ** 20) / 120);
  for (const share of ofGreedy) {
    expect(share.bytesPerSecond).toBeGreaterThan((0.85 * bytesPerSecond) / count);
    expect(share.silenceMs).toBeLessThan(5000);
  }
});
