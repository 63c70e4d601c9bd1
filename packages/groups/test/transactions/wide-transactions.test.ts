import { ApiError } from '@commitlog/api';
import type { Caller, Session } from '@commitlog/broker';
import { encodeBatch } from '@commitlog/record';
import type { Marker } from '@commitlog/replicated-log';
import { type Logger, visitInTurns } from '@commitlog/runtime';
import { nodeClock as clock } from '@commitlog/runtime/node';
import { expect, it } from 'vitest';
import { AtomicAppends } from '../../src/transactions/atomic-appends.js';
import { MarkerWriter, writesPerTurn } from '../../src/transactions/markers.js';
import type { RequestCalls } from '../../src/transactions/transaction-calls.js';

const logs = Array.from({ length: 200 }, (_, at) => ({ name: `log-${at}`, id: `id-${at}` }));

/** Runs a transaction with a batch for each log. */
function transact(append: (log: string) => void): Promise<unknown> {
  const session = {
    ...{ locate: async () => [], close() {} },
    names: { requireProducer: async (log: string) => log, ownerOf: async (name: string) => ({ id: name }) },
    async append({ log }: { readonly log: string }) {
      append(log);
      return { baseOffset: 0, term: 1, appendTime: 0 };
    },
  } as unknown as Session;
  const calls = {
    ...{ start: async () => ({ producerId: 1, epoch: 1 }), addLogs: async () => ({ refused: [] }) },
    // The abort takes long enough for all batches to get their turn.
    ...{ commit: async () => {}, end: () => visitInTurns(Array(10_000).keys(), clock, () => {}) },
  } as unknown as RequestCalls;
  const broker = { session: () => session };
  const atomic = new AtomicAppends({ broker, clock, coordinator: () => calls, batchBytesMax: () => 1_000_000 });
  const appends = logs.map(({ name }) => ({ log: name, batch: encodeBatch([{ value: Buffer.from('tea'), time: 0 }]) }));
  const caller = { principal: { kind: 'client', subject: 'alice' } } as unknown as Caller;
  return atomic.append({ transactionalId: 'id', number: 1n, attempt: 1, appends }, caller);
}

it.each<[string, (write: () => void) => Promise<unknown>]>([
  ['batches', transact],
  [
    'markers',
    (write) => {
      const writer = new MarkerWriter({ markers: { mark: async () => write() }, clock, logger: {} as Logger });
      return writer.write(logs, { kind: 'commit' } as Marker, () => true);
    },
  ],
])('lets other work run between the %s of a transaction with many logs', async (_, run) => {
  let written = 0;
  const { promise: writtenBeforeOthers, resolve } = Promise.withResolvers<number>();
  await run(() => {
    if (written === 0) setImmediate(() => resolve(written));
    written += 1;
  });
  expect(written).toBe(logs.length);
  expect(await writtenBeforeOthers).toBeLessThanOrEqual(2 * writesPerTurn);
});

it('sends no further batches after one has failed', async () => {
  const sent: string[] = [];
  const failing = transact((log) => {
    if (sent.push(log) === 1) throw new ApiError('LOG_CLOSED', 'the log is closed');
  });
  await expect(failing).rejects.toMatchObject({ code: 'LOG_CLOSED', metadata: { aborted: 'true' } });
  expect(sent.length).toBeLessThanOrEqual(writesPerTurn);
});
