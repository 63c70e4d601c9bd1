/**
 * Commitlog with SeaweedFS on loopback, compared with plain transfers to the same server.
 *
 *     pnpm bench bucket [--megabytes N] [--rounds N] [--logs N] [--only A,B] [--json]
 *
 * The parts are `backups`, by default of 64 MB, `unchanged`, and `archive`, of 200 MB.
 * With --json the last line of standard output has one field for each part.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startS3Server } from '@commitlog/bucket/test-server';
import { integer, readFlags, someOf } from '../../../scripts/kit/flags.js';
import { startBucketProxy } from '../../cluster/bucket-proxy.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { measureArchivedReads } from './archived-reads.js';
import { measureBackups } from './backups.js';
import { measureUnchanged } from './unchanged.js';

const delayMs = 30;
const names = ['backups', 'unchanged', 'archive'] as const;

const flags = readFlags('pnpm bench bucket', {
  megabytes: integer({ min: 1, max: 2000, default: undefined }),
  rounds: integer({ min: 1, max: 99, default: 3 }),
  logs: integer({ min: 1, max: 20_000, default: 2000 }),
  only: someOf(names),
});
const server = await startS3Server();
exitOnInterrupt(() => server.close());
try {
  using proxy = await startBucketProxy(server.endpoint, () => sleep(delayMs));
  const parts: Record<(typeof names)[number], () => Promise<object>> = {
    backups: () => measureBackups({ ...flags, megabytes: flags.megabytes ?? 64 }, server, proxy.endpoint),
    unchanged: () => measureUnchanged(flags, server),
    // Several times the node's cache, which is then full at both sizes.
    archive: () => measureArchivedReads({ ...flags, megabytes: flags.megabytes ?? 200 }, server, proxy.endpoint),
  };
  const report: Record<string, object> = {};
  for (const name of flags.only ?? names) report[name] = await parts[name]();
  if (flags.json) console.log(JSON.stringify(report));
  else console.dir(report, { depth: null, breakLength: 120 });
} finally {
  await server.close();
}
