import type { S3Server } from '@commitlog/bucket/test-server';
import { rounded } from '../../../scripts/kit/statistics.js';
import { runCommand } from '../../cluster/command-line.js';
import type { ProcessCluster } from '../../cluster/process-cluster.js';

export interface Cost {
  /** From the start of the process to its end. */
  readonly seconds: number;
  /** Of the command's process, without the node's. */
  readonly cpuSeconds: number;
  readonly peakRssMb: number;
}

/** Runs in the command's process. `maxRSS` would include the memory of its parent. */
const printStatus = `
  import { readFileSync, writeSync } from 'node:fs';
  process.on('exit', () => {
    const { user, system } = process.cpuUsage();
    writeSync(1, readFileSync('/proc/self/status') + 'CpuMicroseconds: ' + (user + system));
  });
`;

/** Runs the installed command. @throws Error unless it exits with 0 */
export async function costOf(
  cluster: ProcessCluster,
  args: readonly string[],
  variables: S3Server['environment'],
): Promise<Cost> {
  const environment = {
    ...variables,
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(printStatus)}`,
  };
  const beganMs = performance.now();
  const output = await runCommand(cluster, args, { environment });
  const peakBytes = 1024 * Number(/^VmHWM:\s+(\d+) kB$/m.exec(output)![1]);
  return {
    seconds: rounded((performance.now() - beganMs) / 1000, 2),
    cpuSeconds: rounded(Number(/^CpuMicroseconds: (\d+)$/m.exec(output)![1]) / 1e6, 2),
    peakRssMb: Math.round(peakBytes / 1e6),
  };
}
