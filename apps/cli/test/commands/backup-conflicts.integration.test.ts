import { join } from 'node:path';
import { BackupLog } from '@commitlog/backup/internal';
import { type Commitlog, connect } from '@commitlog/client';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastLine, type Result, scratch, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';
import { startedAt } from '../restored-node.js';

const shared = oneNode();

async function spyOnClusterId() {
  const client = await connect({ servers: shared.environment.COMMITLOG_SERVERS!, insecure: true, lazy: true });
  await client.close();
  return vi.spyOn(Object.getPrototypeOf(client) as Commitlog, 'clusterId');
}

it('refuses a second run while the first has yet to write its list of logs', async () => {
  const { dir } = await scratch();
  const { environment } = await shared.emptied();
  const backUp = (): Promise<Result> => typed(['backup', 'cluster'], { cwd: dir, environment });
  let second: Result | undefined;
  const open = vi.spyOn(BackupLog, 'open').mockImplementationOnce(async (...settings) => {
    second = await backUp();
    return await BackupLog.open(...settings);
  });
  onTestFinished(() => open.mockRestore());

  expect(await backUp()).toMatchObject({ status: 0 });

  expect(second).toMatchObject({ status: 2, err: expect.stringContaining(`process ${process.pid}`) });
  expect(await backUp()).toMatchObject({ status: 0 });
});

interface Server {
  readonly environment: Record<string, string>;
}

/** Runs commands in a new directory, by default against the shared node. */
async function user(own?: Server) {
  const { dir: cwd } = await scratch();
  const node = own ?? (await shared.emptied());
  return (args: string, { environment } = node): Promise<Result> =>
    typed(args.split(' '), { cwd, environment, input: [Buffer.from('tea\n')] });
}

/** A new cluster, whose `default` has never had a record. */
async function newCluster(): Promise<Server> {
  return await startedAt(join((await scratch()).dir, 'n1'), { bootstrap: true });
}

it('refuses another cluster, also if `default` has no records to compare', async () => {
  const [first, other] = await Promise.all([newCluster(), newCluster()]);
  const run = await user(first);
  await run('log create orders');
  await run('produce --log orders');
  await run('backup cluster');
  await run('log create orders', other);

  const refused = await run('backup cluster', other);

  expect(refused).toMatchObject({ status: 2, err: expect.stringContaining('without its logs such as "orders"') });
  expect((await run('restore cluster n1 --node-id n1')).out).toContain('restored 1 record of 2 logs');
  await run('log delete orders --yes');
  expect(await run('backup cluster')).toMatchObject({ status: 0 });
});

it('refuses another cluster whose `default` starts after the end of the backup', async () => {
  const run = await user(await newCluster());
  const other = await shared.emptied();
  await run('produce');
  await run('backup cluster');
  for (const args of ['produce', 'produce']) await run(args, other);
  const { offset } = await other.client.log('default').append('tea');
  await run(`log trim --before ${offset}`, other);

  expect(await run('backup cluster', other)).toMatchObject({
    status: 2,
    err: expect.stringContaining('start another backup'),
  });

  expect(await run('backup cluster')).toMatchObject({ status: 0 });
});

it('refuses one of two restores into the same directory', async () => {
  const run = await user();
  await run('produce');
  await run('backup cluster');

  const results = await Promise.all(['n1', 'n2'].map((id) => run(`restore cluster data --node-id ${id}`)));

  expect(results.map(({ status }) => status)).toEqual(expect.arrayContaining([0, 2]));
});

const ofAnotherLog = { status: 2, err: expect.stringContaining('is not the one that was copied') };

it('continues `--log` at the end of the backup only with the same log', async () => {
  const run = await user();
  const [produce, backUp] = ['produce --log a', 'backup one --log a'];
  for (const args of ['log create a', produce, backUp, 'log delete a --yes']) await run(args);
  for (const args of ['log create a', produce, produce, 'log trim a --before 1']) await run(args);

  expect(await run(backUp)).toMatchObject(ofAnotherLog);

  for (const args of ['backup two --log a', produce, 'log trim a --before 2']) await run(args);
  expect(lastLine((await run('backup two --log a --json')).out)).toMatchObject({ added: 1, nextOffset: 3 });
});

it('continues a backup of `default` without an id, then recognizes its cluster', async () => {
  const run = await user();
  const clusterId = await spyOnClusterId();
  onTestFinished(() => clusterId.mockRestore());
  const backUp = (id: string | undefined): Promise<Result> => {
    clusterId.mockResolvedValue(id?.repeat(32) as string);
    return run('backup one --log default --json');
  };
  const trimAfter = ({ out }: Result) => run(`log trim --before ${lastLine(out).nextOffset}`);
  await run('produce');
  // As stored by an earlier release.
  await trimAfter(await backUp(undefined));

  expect(await backUp('a')).toMatchObject({ status: 0 });
  expect(await backUp('b')).toMatchObject(ofAnotherLog);

  // A restored cluster has another id, but the same last record.
  await run('produce');
  await backUp('a');
  await trimAfter(await backUp('b'));
  expect(await backUp('b')).toMatchObject({ status: 0 });
});

it('restores and continues `--log` of a fully trimmed log, and keeps its end', async () => {
  const run = await user();
  const [produce, backUp] = ['produce --log trimmed', 'backup one --log trimmed'];
  const restore = async (dir: string) => {
    const { status, out, err } = await run(`restore one ${dir} --node-id n1 --json`);
    expect({ status, err }).toEqual({ status: 0, err: '' });
    return lastLine(out);
  };
  await run('log create trimmed');
  for (const end of [1, 2]) {
    for (const args of [produce, `log trim trimmed --before ${end}`, backUp]) await run(args);
  }

  for (const [end, args] of ['log create short', 'produce --log short'].entries()) {
    await run(args);
    const err = expect.stringContaining(`the log of the cluster ends at offset ${end}`);
    expect(await run('backup one --log short')).toMatchObject({ status: 2, err });
  }

  expect(await restore('empty')).toMatchObject({ records: 0, nextOffset: 2 });

  expect(await run('log verify one')).toMatchObject({ status: 0 });
  for (const args of [produce, backUp]) await run(args);
  expect(await restore('continued')).toMatchObject({ records: 1, nextOffset: 3 });
});
