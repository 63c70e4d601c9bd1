import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createAgent, createTestCluster } from '@commitlog/agent';
import { type Commitlog, connect, text } from '@commitlog/client';
import { temporaryDirectory } from '../../scripts/kit/temporary.mjs';
import { repository } from './isolated.js';

const run = promisify(execFile);

const runs = 3;
const recordsPerBatch = 100;
const batchesBetweenRuns = 20;

/** Backs up a cluster that takes appends, stops it, and reads every record from a restored one. */
export async function checkBackup(): Promise<{ readonly runs: number; readonly records: number }> {
  const { path: dir, remove } = temporaryDirectory('commitlog-backup-');
  const backup = join(dir, 'backup');
  const appended: string[] = [];
  const cluster = await createTestCluster({ nodes: 3 });
  try {
    await using client = await open(cluster.addresses);
    const log = client.log('default');
    const append = async (): Promise<void> => {
      const values = Array.from({ length: recordsPerBatch }, (_, at) => `${appended.length + at}`);
      await Promise.all(values.map((value) => log.append(value)));
      appended.push(...values);
    };
    const servers = ['--insecure', '--servers', cluster.addresses.join(',')];
    for (let at = 0; at < runs; at += 1) {
      for (let batch = 0; batch < batchesBetweenRuns; batch += 1) await append();
      const acknowledged = appended.length;
      let isDone = false;
      const finished = commitlog('backup', backup, '--json', ...servers).finally(() => {
        isDone = true;
      });
      while (!isDone) await append();
      const { nextOffset } = JSON.parse(await finished) as { readonly nextOffset: number };
      if (nextOffset < acknowledged) throw new Error(`the backup has ${nextOffset} of ${acknowledged} records`);
    }
    await commitlog('backup', backup, ...servers);
  } finally {
    await cluster.stop();
  }
  await commitlog('log', 'verify', backup);
  await commitlog('restore', backup, join(dir, 'n1'), '--node-id', 'n1');
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0' };
  const settings = { 'node-id': 'n1', 'data-dir': join(dir, 'n1'), insecure: true, ...addresses };
  const restored = createAgent(settings, {
    logger: { debug() {}, info() {}, warn: console.warn, error: console.error },
  });
  try {
    await restored.start();
    await using client = await open([restored.address]);
    const log = client.log('default');
    let at = 0;
    for await (const { offset, value } of log.read({ from: 'start', consistency: 'linearizable' })) {
      if (offset !== at || value !== appended[at]) {
        throw new Error(`expected "${appended[at]}" at offset ${at}, found "${value}" at ${offset}`);
      }
      at += 1;
    }
    if (at !== appended.length) throw new Error(`the restored cluster has ${at} of ${appended.length} records`);
  } finally {
    await restored.stop();
    remove();
  }
  return { runs, records: appended.length };
}

function open(servers: readonly string[]): Promise<Commitlog<string>> {
  return connect({ servers: [...servers], insecure: true, codec: text(), deadline: '1min' });
}

/** Runs the bundled command. @returns its output */
async function commitlog(...args: readonly string[]): Promise<string> {
  const { stdout } = await run(process.execPath, [join(repository, 'apps/cli/dist/main.js'), ...args]);
  return stdout;
}
