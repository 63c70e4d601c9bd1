import { ApiError, type CallContext, type logV1 } from '@commitlog/api';
import { encodeBatch, sourceHeaderOf } from '@commitlog/record';
import { nodeRandom } from '@commitlog/runtime/node';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { type ReplayComponents, replayDeadLetters } from '../../src/groups/replay.js';

it('does not replay a log that has taken the name of the dead-letter log', async () => {
  const assigned = { logId: 'old', cursor: 0n, epoch: 1n, resetEpoch: 0n, skipped: 0n };
  const appendBatch = vi.fn<() => Promise<object>>(async () => ({}));
  // The log is replaced after the group has assigned it.
  const read = async (
    request: logV1.ReadRequest,
    _: CallContext,
    { write }: { write: (response: object) => unknown },
  ) => {
    if ((request.logId ?? 'new') !== 'new') throw new ApiError('LOG_NOT_FOUND', 'it was created again');
    await write({ batches: encodeBatch([{ value: Buffer.from('foreign') }]), nextOffset: 1n, endOffset: 1n });
  };
  const components = {
    groupsService: {
      describeGroup: async () => ({ logs: [{ log: 'orders', logId: 'a' }], next: '' }),
      sync: async () => ({ members: [{ logs: [assigned] }] }),
    },
    logService: { read, appendBatch, openProducer: async () => ({ producerId: 1n, epoch: 0 }) },
    findLog: async () => ({ log: { deadLettersOf: 'a' } }),
    clock: new SimulatedClock(),
    random: nodeRandom,
  } as unknown as ReplayComponents;
  const context = { signal: new AbortController().signal } as CallContext;

  const replayed = replayDeadLetters({ group: 'shop', after: '', onLogs: () => {} }, context, components);
  await expect(replayed).rejects.toMatchObject({ code: 'LOG_NOT_FOUND' });
  expect(appendBatch).not.toHaveBeenCalled();
});

it('continues after its last record if a node still knows an earlier log with the name', async () => {
  const assigned = { logId: 'dead', cursor: 0n, epoch: 1, resetEpoch: 0, skipped: 0n };
  const last = { value: Buffer.from('replayed'), headers: [sourceHeaderOf('dead', 7, 1)] };
  const readFrom: unknown[] = [];
  const read = async (
    { log, logId, from }: logV1.ReadRequest,
    _: CallContext,
    { write }: { write: (response: object) => unknown },
  ) => {
    if (log === 'orders.dead') {
      readFrom.push(from?.value);
      await write({ batches: Buffer.alloc(0), nextOffset: from?.value, endOffset: 7n });
    } else {
      const record = logId === 'current' ? last : { value: Buffer.from('earlier') };
      await write({ batches: encodeBatch([record]), nextOffset: 1n, endOffset: 1n });
    }
  };
  const components = {
    groupsService: {
      describeGroup: async () => ({ logs: [{ log: 'orders', logId: 'current' }], next: '' }),
      sync: async () => ({ members: [{ logs: [assigned] }] }),
    },
    logService: { read, openProducer: async () => ({ producerId: 1n, epoch: 1, lastOffset: 0n }) },
    findLog: async () => ({ log: { deadLettersOf: 'current' } }),
    clock: new SimulatedClock(),
    random: nodeRandom,
  } as unknown as ReplayComponents;
  const context = { signal: new AbortController().signal } as CallContext;

  await replayDeadLetters({ group: 'shop', after: '', onLogs: () => {} }, context, components);
  expect(readFrom).toEqual([7n]);
});
