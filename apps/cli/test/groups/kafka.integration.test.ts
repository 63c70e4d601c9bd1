import { join } from 'node:path';
import type { Agent } from '@commitlog/agent';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from '../command-line.js';
import { agentAt } from '../restored-node.js';

const group = 'connect-my "sink"/1';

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
  const agent = await agentAt(join(dir, 'first'), { bootstrap: true, 'http.addr': '127.0.0.1:0' });
  const run = on(agent);
  await run('log', 'create', 'orders');
  await run('produce', '--log', 'orders');
  const { id: log } = (await agent.node.logs.catalog.find('orders'))!.log;
  await agent.node.groups.kafka.commit(group, { memberId: '', generation: -1 }, [{ log, offset: 1, metadata: 'at 1' }]);

  const described = { group, expires: true, lag: 2, logs: [{ log: 'orders', cursor: 1, metadata: 'at 1' }] };
  expect(await run('group', 'list')).toMatchObject({ groups: [{ group, members: 0, logs: 1 }] });
  expect(await run('group', 'describe', group)).toMatchObject(described);
  expect(await agent.node.groupLags()).toEqual([{ group, log: 'orders', lag: 2, unfinished: 2, skipped: 0 }]);
  const shown = await fetch(`${agent.httpUrl}/console/group?${new URLSearchParams({ group })}`);
  expect(await shown.json()).toMatchObject({ name: group, logs: [{ log: 'orders', lag: 2 }] });
  const environment = { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: agent.address };
  expect(await typed(['complete', '--', 'group', 'describe', ''], { environment })).toMatchObject({
    status: 0,
    out: '',
  });

  // Backups and restores leave this member of the new protocol out.
  const sender = { sessionTimeoutMs: 600_000, clientId: 'app', host: '127.0.0.1', subject: '' };
  await agent.node.groups.kafka.memberHeartbeat(group, { memberId: 'm', epoch: 0, sender, topics: ['orders'] });
  expect(JSON.stringify(await run('group', 'describe', group))).toContain('app@127.0.0.1');
  expect(await run('group', 'list')).toMatchObject({ groups: [{ group, members: 1 }] });
  expect(await agent.node.groupLags()).toEqual([{ group, log: 'orders', lag: 2, unfinished: 2, skipped: 0 }]);

  await run('backup', 'backup');
  await agent.stop();
  for (const [at, source] of ['backup', 'first'].entries()) {
    expect(await typed(['restore', source, `n${at}`, '--node-id', 'n1'], { cwd: dir })).toMatchObject({ status: 0 });
    const restored = await agentAt(join(dir, `n${at}`));
    const again = on(restored);
    expect(await again('group', 'describe', group)).toMatchObject(described);
    expect(await again('group', 'reset', group, '--to', 'end')).toMatchObject({
      logs: [{ oldCursor: 1, newCursor: 3 }],
    });
    await again('group', 'delete', group, '--yes');
    expect(await again('group', 'list')).toEqual({ groups: [] });
  }
});
