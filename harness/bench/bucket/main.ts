/**
 * Backups and the archive, in a directory and with SeaweedFS on loopback. The bucket is compared
 * with plain transfers to the same server, of four objects of 8 MiB at a time. Records have 1,000
 * random bytes. In the place `delayed`, a proxy delays each request by 30 ms.
 *
 *     pnpm bench bucket [--only A,B] [--places A,B] [--rounds N] [--megabytes N] [--logs N]
 *       [--nodes N] [--busy-logs N] [--all-logs N] [--appends-per-second N] [--json]
 *
 * The parts are `backups`, by default of 64 MB, `small-logs`, `archive`, of 200 MB, and `cut`.
 * --places applies to `backups`, --logs to `small-logs`, and the second line to `cut`.
 * With --json the last line of standard output has one field for each part.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startS3Server } from '@commitlog/bucket/test-server';
import { integer, readFlags, someOf } from '../../../scripts/kit/flags.js';
import { startBucketProxy } from '../../cluster/bucket-proxy.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { measureArchivedReads } from './archived-reads.js';
import { measureBackups } from './backups.js';
import { measureCutPause } from './cut-pause.js';
import { allPlaces } from './places.js';
import { measureSmallLogs } from './small-logs.js';

const delayMs = 30;
const names = ['backups', 'small-logs', 'archive', 'cut'] as const;

const flags = readFlags('pnpm bench bucket', {
  megabytes: integer({ min: 1, max: 2000, default: undefined }),
  rounds: integer({ min: 1, max: 99, default: 3 }),
  logs: integer({ min: 1, max: 20_000, default: 2000 }),
  nodes: integer({ min: 1, max: 5, default: 3 }),
  busyLogs: integer({ min: 1, max: 10_000, default: 1000 }),
  // A cluster may have 50,000 logs, including its own.
  allLogs: integer({ min: 1, max: 49_980, default: 1000 }),
  appendsPerSecond: integer({ min: 1, max: 100_000, default: 1000 }),
  only: someOf(names),
  places: someOf(allPlaces),
});
const places = flags.places ?? allPlaces;
const server = await startS3Server();
exitOnInterrupt(() => server.close());
try {
  using proxy = await startBucketProxy(server.endpoint, () => sleep(delayMs));
  const parts: Record<(typeof names)[number], () => Promise<object>> = {
    backups: () => measureBackups({ ...flags, places, megabytes: flags.megabytes ?? 64 }, server, proxy.endpoint),
    'small-logs': () => measureSmallLogs(flags, server),
    // Several times the node's cache, which is then full at both sizes.
    archive: () => measureArchivedReads({ ...flags, megabytes: flags.megabytes ?? 200 }, server, proxy.endpoint),
    cut: () => measureCutPause(flags),
  };
  const report: Record<string, object> = {};
  for (const name of flags.only ?? names) report[name] = await parts[name]();
  if (flags.json) console.log(JSON.stringify(report));
  else console.dir(report, { depth: null, breakLength: 120 });
} finally {
  await server.close();
}
