import type { ArchiveStatus } from '@commitlog/replicated-log';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { type Archives, archiveAlarms, registerArchiveMetrics } from '../../src/observability/archives.js';

/** A node that leads one log, and follows another with the same status. */
function archivesOf(status: Partial<ArchiveStatus>, problems: object = {}): Archives {
  const archiveStatus = { bytes: 10, endOffset: 1, backlogBytes: 5, ...status };
  return {
    archive: {
      counts: { uploadedBytes: 1, readBytes: 2, deletedObjects: 3, failures: 4 },
      problems: { unreachable: undefined, damaged: [], foreignClaim: undefined, heldFor: [], ...problems },
    },
    replicas: {
      groups: () => [true, false].map((isLeader) => [{ name: 'orders' }, { member: { isLeader }, archiveStatus }]),
    },
  };
}

it('counts the transfers, and the sizes of the logs that the node leads', async () => {
  const registry = new Registry();
  registerArchiveMetrics(registry, () => archivesOf({}));
  await registry.metrics();
  expect((await registry.metrics()).match(/(?<=^commitlog_archive_).*/gm)).toEqual([
    'bytes 10',
    'backlog_bytes 5',
    'uploaded_bytes_total 1',
    'read_bytes_total 2',
    'deleted_objects_total 3',
    'failures_total 4',
  ]);
});

it.each([
  ['archive-backlog', true, '5 B of "orders"', archivesOf({ problem: 'denied' })],
  ['archive-backlog', true, '4.7 GiB', archivesOf({ backlogBytes: 5e9 })],
  ['archive-unreachable', true, 'denied', archivesOf({}, { unreachable: 'denied' })],
  ['archive-held', true, 'on a, b', archivesOf({}, { heldFor: ['a', 'b'] })],
  ['archive-damaged', false, 's3://a/1', archivesOf({}, { damaged: ['s3://a/1'] })],
  ['archive-shared', true, 'cluster claim-archive', archivesOf({}, { foreignClaim: 's3://a/claims/new-addresses' })],
  ['archive-shared', false, 'cluster claim-archive', archivesOf({}, { foreignClaim: 's3://a/claims/1' })],
])('raises only %s (%#)', (kind, isWarning, text, archives) => {
  const alarms = Array.from(archiveAlarms(archives), (alarm) => ({ isWarning: false, ...alarm }));
  expect(alarms).toEqual([{ kind, isWarning, message: expect.stringContaining(text) }]);
});
