import { randomBytes } from 'node:crypto';
import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { nodeFiles } from '@commitlog/runtime/node';
import { expect, it, onTestFinished, vi } from 'vitest';
import { type Result, typed } from '../command-line.js';

interface Listed {
  readonly name: string;
  readonly bytes?: number;
}

const patience = { timeout: 60_000 };

function run(cluster: TestCluster, command: string, input = ''): Promise<Result> {
  const servers = cluster.addresses.join(',');
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: servers, COMMITLOG_DEADLINE: '60s' };
  return typed(command.split(' '), { environment, input: [Buffer.from(input)] });
}

async function started(): Promise<TestCluster> {
  const cluster = await createTestCluster({ nodes: 3 });
  onTestFinished(() => cluster.stop());
  expect(await run(cluster, 'cluster status --wait 2min')).toMatchObject({ status: 0 });
  return cluster;
}

async function append(cluster: TestCluster, log: string, bytes: number): Promise<void> {
  const value = randomBytes(bytes).toString('base64').slice(0, bytes);
  expect(await run(cluster, `produce --log ${log}`, value)).toMatchObject({ status: 0 });
}

it('shows the space of each node, and warns with the largest log while it stays healthy', async () => {
  let usedBytes = 10e9;
  const spy = vi.spyOn(nodeFiles, 'space').mockImplementation(async (dir) => {
    const used = dir.includes('/n2') ? usedBytes : 10e9;
    return { usedBytes: used, freeBytes: 50e9 - used };
  });
  onTestFinished(() => spy.mockRestore());
  const cluster = await started();
  await run(cluster, 'log create debug');
  await append(cluster, 'debug', 200_000);
  expect((await run(cluster, 'cluster status')).out).not.toContain('Its disk is 20 % full');

  usedBytes = 45e9;

  const warning = /Warning of n2: Its disk is 90 % full, with 4\.7 GiB free\. .*The largest: "debug" \([\d.]+ KiB\)/;
  await expect
    .poll(() => run(cluster, 'cluster status'), patience)
    .toMatchObject({ status: 0, out: expect.stringMatching(warning) });
  const { out } = await run(cluster, 'cluster status');
  expect(out).toMatch(/^ {2}disk +n1: 20 % used, 37.3 GiB free\n {2}disk +n2: 90 % used, 4.7 GiB free$/m);
  const { disks } = JSON.parse((await run(cluster, 'cluster status --json')).out);
  expect(disks[1]).toEqual({ nodeId: 'n2', usedBytes: 45e9, freeBytes: 5e9 });
  const metrics = await (await fetch(`http://${cluster.agents.get('n2')!.adminAddress}/metrics`)).text();
  expect(metrics).toContain('\ncommitlog_disk_space_low 1\n');
});

it('lists logs by size, also those on other nodes and while a node is down', async () => {
  const cluster = await started();
  for (const log of ['empty', 'small', 'parts --partitions 6 --replicas 1', 'wide']) {
    expect(await run(cluster, `log create ${log}`)).toMatchObject({ status: 0 });
  }
  await append(cluster, 'small', 20_000);
  await append(cluster, 'wide', 100_000);
  for (let at = 0; at < 6; at += 1) await append(cluster, `parts/${at}`, 40_000);
  const names = async (): Promise<string[]> => {
    const { out } = await run(cluster, 'log list --sort size');
    return out.match(/(?<=^ {2})(empty|small|parts|wide)/gm) ?? [];
  };
  await expect.poll(names, patience).toEqual(['parts', 'wide', 'small', 'empty']);
  const { out } = await run(cluster, 'log list');
  expect(out).toMatch(/^ {2}empty .* 0 B /m);
  expect(out).toMatch(/^ {2}parts .* \d{3}\.\d KiB /m);
  const json = JSON.parse((await run(cluster, 'log list parts --json')).out) as Record<string, Listed[]>;
  expect(json.partitioned![0]!.bytes).toBe(json.logs!.reduce((sum, { bytes }) => sum + bytes!, 0));

  await run(cluster, 'log delete small --yes');
  await run(cluster, 'log create unused');
  await run(cluster, 'log delete unused --yes');
  expect(await run(cluster, 'log list --deleted --sort size')).toMatchObject({
    out: expect.stringMatching(/^ {2}small .* \d+\.\d KiB .*\n {2}unused .* 0 B /m),
    err: '',
  });

  const [lost] = JSON.parse((await run(cluster, 'log describe parts/0 --json')).out).servers;
  await cluster.stopNode(lost);
  await expect.poll(names, patience).toEqual(['wide', 'empty', 'parts']);
  expect(await run(cluster, 'log list --sort size')).toMatchObject({
    status: 0,
    err: expect.stringContaining('the size is unknown for 1 log '),
  });
});
