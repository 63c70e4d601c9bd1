import { readdir, readFile } from 'node:fs/promises';
import type { NodeProcess } from '../../cluster/process-cluster.js';

/** Duration of one tick of Linux' process accounting. */
const tickMs = 10;

/** What a process uses, as reported by Linux. */
export async function processUseOf({ process }: NodeProcess): Promise<{
  /** Processor time since the start. */
  readonly cpuMs: number;
  readonly memoryBytes: number;
  readonly descriptors: number;
}> {
  const at = `/proc/${process!.pid}`;
  const [stat, status, descriptors] = await Promise.all([
    readFile(`${at}/stat`, 'utf8'),
    readFile(`${at}/status`, 'utf8'),
    readdir(`${at}/fd`),
  ]);
  // The fields after the name in parentheses: proc_pid_stat(5) counts them from 3.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [, kibibytes] = /^VmRSS:\s+(\d+) kB$/m.exec(status) ?? [];
  return {
    cpuMs: (Number(fields[11]) + Number(fields[12])) * tickMs,
    memoryBytes: Number(kibibytes) * 1024,
    descriptors: descriptors.length,
  };
}
