import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { ApiError, logV1 } from '@commitlog/api';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ProcessCluster } from '../../cluster/process-cluster.js';

const records = 32;
const recordBytes = 8 * 2 ** 20;
/** What docs/deploy.md promises for a node. All records together have 256 MiB. */
const residentMebibytesMax = 512;
/**
 * A server refuses records for which it has no memory. On a busy machine an election may be in
 * progress, a connection may be lost, or a record may take longer to arrive than a server allows.
 */
const expected: readonly string[] = ['OVERLOADED', 'NOT_LEADER', 'NO_LEADER', 'UNAVAILABLE', 'DEADLINE_EXCEEDED'];

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.create();
  await cluster.startAll();
});
afterAll(() => cluster.stop());

/** Peak resident memory of a process, from Linux. */
async function residentMebibytes(pid: number): Promise<number> {
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)![1]) / 1024;
}

it.skipIf(!existsSync('/proc/self/status'))(
  'keeps the memory of every node bounded while many records of 8 MiB come at once',
  async () => {
    const value = Buffer.alloc(recordBytes, 'x');
    let leader = await cluster.leader();
    const produce = async (): Promise<bigint> => {
      // Refused records share the connection with the accepted ones, so retries must back off.
      for (let pauseMs = 500; ; pauseMs = Math.min(2 * pauseMs, 4000)) {
        try {
          const log = cluster.client(leader, logV1.LogDefinition);
          const record = { value, offset: 0n, term: 0n, type: 0 };
          return (await log.produce({ log: '', record }, { timeoutMs: 300_000 })).offset;
        } catch (error) {
          if (!(error instanceof ApiError) || !expected.includes(error.code)) throw error;
          await sleep(pauseMs);
          if (error.code !== 'OVERLOADED') leader = await cluster.leader();
        }
      }
    };
    const offsets = await Promise.all(Array.from({ length: records }, produce));
    expect(new Set(offsets).size).toBe(records);
    const resident = await Promise.all(cluster.nodes.map((node) => residentMebibytes(node.process!.pid!)));
    console.log('peak resident memory in MiB:', resident.map(Math.round));
    expect(Math.max(...resident)).toBeLessThan(residentMebibytesMax);
  },
  600_000,
);
