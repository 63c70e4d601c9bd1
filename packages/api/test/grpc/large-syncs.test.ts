import { expect, it } from 'vitest';
import { decode, encode } from '../../src/grpc/codec.js';
import { groupsV1 } from '../../src/index.js';

const logsOfWorker = 20_000;

it.each([groupsV1.SyncResponse, groupsV1.SyncStreamResponse])('decodes the answer to a worker at its limit', (type) => {
  const log = { log: 'a', logId: 'b', epoch: 2, resetEpoch: 1, cursor: 1n, retentionMs: 1n, progress: { sequence: 1 } };
  const codec = type as typeof groupsV1.SyncResponse;
  const message = codec.fromPartial({ members: [{ logs: Array(logsOfWorker).fill(log) }] });
  expect(decode(codec, encode(codec, message)).members[0]!.logs).toHaveLength(logsOfWorker);
});

it.each([groupsV1.SyncRequest, groupsV1.SyncStreamRequest])('decodes its request while all its logs fail', (type) => {
  const lastFailure = { offset: 1n, attempts: 1, timeMs: 1n, retryAtMs: 1n };
  const wait = { reason: 'retry', untilMs: 1n };
  const log = { logId: 'b', epoch: 1, cursor: 1n, hasBegun: true, lastFailure, wait, progress: { sequence: 1 } };
  const codec = type as typeof groupsV1.SyncRequest;
  const message = codec.fromPartial({ members: [{ held: Array(logsOfWorker).fill(log) }] });
  expect(decode(codec, encode(codec, message)).members[0]!.held).toHaveLength(logsOfWorker);
});
