import { expect, it, onTestFinished, vi } from 'vitest';
import { createTestCluster } from '../../src/index.js';

it('shows and pauses only the logs of its caller, and tells nothing about a name', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.stop());
  const { node } = cluster.agents.get('n1')!;
  for (const name of ['own', 'written', 'foreign']) await node.logs.catalog.create(name, {});
  const allowed: Record<string, string> = { own: 'consume', written: 'produce' };
  const caller = {
    principal: { kind: 'client', subject: 'ann' },
    mayUse: (log: string, actions: readonly string[]) => actions.includes(allowed[log]!),
    timesForwarded: 0,
    signal: new AbortController().signal,
    deadlineMs: Number.POSITIVE_INFINITY,
  };
  const cutOf = async (name: string) => {
    const responses: Parameters<Parameters<typeof node.logsService.takeCut>[2]['write']>[0][] = [];
    const write = async (response: (typeof responses)[number]) => void responses.push(response);
    await node.logsService.takeCut({ name }, caller as never, { write } as never);
    const logs = responses.flatMap((each) => each.logs).map(({ log, end }) => [log!.log, end !== undefined]);
    return { logs: Object.fromEntries(logs), hasHiddenLogs: responses[0]!.hasHiddenLogs };
  };
  const hold = vi.spyOn(node.broker, 'holdAppends');

  expect(await cutOf('')).toEqual({ logs: { own: true, written: false }, hasHiddenLogs: true });
  expect(['default', 'own', 'written', 'foreign'].filter(hold.mock.calls[0]![0])).toEqual(['own']);
  hold.mockClear();
  expect(await cutOf('foreign')).toEqual(await cutOf('missing'));
  expect(hold).not.toHaveBeenCalled();

  // A policy allows the name of a schedule to the readers of the first partition.
  const { partitioned } = await node.logs.catalog.partitioned.open('parted', { count: 2, settings: {} });
  await node.logs.catalog.openSchedule(partitioned!.id);
  Object.assign(allowed, { 'parted/0': 'consume', 'parted..schedule': 'consume' });
  expect((await cutOf('parted')).logs).toEqual({ 'parted/0': true });
  allowed['parted/1'] = 'consume';
  expect((await cutOf('parted')).logs).toEqual({ 'parted/0': true, 'parted/1': true, 'parted..schedule': true });
});
