import { join } from 'node:path';
import { type Agent, createAgent } from '@commitlog/agent';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';

const group = 'connect-my "sink"/1';
const silent = { debug() {}, info() {}, warn() {}, error() {} };

async function started(dir: string, more = {}): Promise<Agent> {
  const addresses = { listen: '127.0.0.1:0', 'admin-addr': '127.0.0.1:0', 'gossip.profile': 'local' };
  const settings = { 'node-id': 'n1', 'data-dir': dir, insecure: true, ...addresses, ...more };
  const agent = createAgent(settings, { logger: silent });
  onTestFinished(() => agent.stop());
  await agent.start();
  return agent;
}

it("a group of Kafka's clients is shown, restored, moved and deleted", async () => {
  const { dir } = await scratch();
  const on = ({ address }: Agent) => {
    const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: address };
    return async (...args: string[]) => {
      const result = await typed([...args, '--json'], { cwd: dir, environment, input: [Buffer.from('a\nb\nc\n')] });
      expect(result).toMatchObject({ status: 0 });
      return lastLine(result.out);
    };
  };
  const agent = await started(join(dir, 'first'), { bootstrap: true, 'http.addr': '127.0.0.1:0' });
  const run = on(agent);
  await run('log', 'create', 'orders');
  await run('produce', '--log', 'orders');
  const { id: log } = (await agent.node.logs.catalog.find('orders'))!.log;
  await agent.node.groups.kafka.commit(group, { memberId: '', generation: -1 }, [{ log, offset: 1, metadata: 'at 1' }]);

  const described = { group, expires: true, lag: 2, logs: [{ log: 'orders', cursor: 1, metadata: 'at 1' }] };
  expect(await run('group', 'list')).toMatchObject({ groups: [{ group, members: 0, logs: 1 }] });
  expect(await run('group', 'describe', group)).toMatchObject(described);
  expect(await agent.node.groupLags()).toEqual([{ group, log: 'orders', lag: 2, skipped: 0 }]);
  const shown = await fetch(`${agent.httpUrl}/console/group?${new URLSearchParams({ group })}`);
  expect(await shown.json()).toMatchObject({ name: group, logs: [{ log: 'orders', lag: 2 }] });
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: agent.address };
  expect(await typed(['complete', '--', 'group', 'describe', ''], { environment })).toMatchObject({
    status: 0,
    out: '',
  });

  await run('backup', 'backup');
  await agent.stop();
  for (const [at, source] of ['backup', 'first'].entries()) {
    expect(await typed(['restore', source, `n${at}`, '--node-id', 'n1'], { cwd: dir })).toMatchObject({ status: 0 });
    const restored = await started(join(dir, `n${at}`));
    const again = on(restored);
    expect(await again('group', 'describe', group)).toMatchObject(described);
    expect(await again('group', 'reset', group, '--to', 'end')).toMatchObject({
      logs: [{ oldCursor: 1, newCursor: 3 }],
    });
    await again('group', 'delete', group, '--yes');
    expect(await again('group', 'list')).toEqual({ groups: [] });
  }
});
