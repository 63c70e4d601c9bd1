import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspectionV1 } from '@commitlog/api/peer';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { InSyncReplicas } from '../../src/health/in-sync-replicas.js';

type Answer = Partial<inspectionV1.LedGroup> | 'silent' | 'failed';

function given(answers: Record<string, Answer>) {
  const clock = new SimulatedClock();
  const asked: string[] = [];
  const replicas = new InSyncReplicas({
    nodes: () => Object.keys(answers),
    async ask(node) {
      asked.push(node);
      const answer = answers[node]!;
      if (answer === 'silent') await new Promise(() => {});
      if (typeof answer === 'string') throw new Error(answer);
      return [{ ...inspectionV1.LedGroup.fromPartial({ group: 'g' }), ...answer }];
    },
    unconfirmedOn: async (_, report) => new Set(report.of('g') ? [] : ['g']),
    clock,
  });
  return { replicas, asked, clock };
}

it('believes the leader of the latest term', async () => {
  const { replicas, asked } = given({ a: { term: 3, outOfSync: ['b'] }, b: { term: 2 }, d: 'failed' });
  expect(await replicas.current()).toMatchObject({ outOfSync: ['b'] });
  expect(asked).toEqual(['a', 'b', 'd']);
});

it('asks again for a group that has no leader yet', async () => {
  const answers = { a: {} };
  const { replicas, clock } = given(answers);
  const report = await replicas.current();
  answers.a = { group: 'new' };
  const waiting = report.waitFor(new Set(['new']));
  clock.advance(50);
  await waiting;
  expect(report.of('new')).toBeDefined();
});

it('shares a recent report, and renews it only on demand', async () => {
  const { replicas, asked, clock } = given({ a: {} });
  const [first] = await Promise.all([replicas.recent(), replicas.recent()]);
  expect(await replicas.recent()).toBe(first);
  clock.advance(60_000);
  expect(asked).toHaveLength(1);
  expect(await replicas.recent()).not.toBe(first);
});

it('does not let a silent node hold up a recent report', async () => {
  const { replicas, clock } = given({ a: { inSync: ['a'] }, b: 'silent' });
  const report = replicas.recent();
  await nextTurn();
  clock.advance(300);
  expect((await report).of('g')?.inSync).toEqual(['a']);
});

it('counts a node as behind until its leader has answered again', async () => {
  const answers: Record<string, Answer> = { a: { outOfSync: ['b'] } };
  const { replicas, clock } = given(answers);
  expect(await replicas.recentlyBehind()).toEqual(['b']);
  answers.a = {};
  clock.advance(60_000);
  expect(await replicas.recentlyBehind()).toEqual([]);

  answers.a = { outOfSync: ['b'] };
  clock.advance(60_000);
  await replicas.recent();
  answers.a = 'silent';
  clock.advance(60_000);
  const behind = replicas.recentlyBehind();
  await nextTurn();
  clock.advance(300);
  expect(await behind).toEqual(['b']);
});

it('keeps a running node while no leader reports its group', async () => {
  const { replicas } = given({ a: 'failed', b: { group: 'other' } });
  await expect(replicas.requireDispensable('b')).rejects.toThrow('no leader has confirmed');
  await expect(replicas.requireDispensable('down')).resolves.toBeUndefined();
});

it('waits for an election before it judges a removal', async () => {
  const answers = { a: { group: 'other' } };
  const { replicas, clock } = given(answers);
  const checked = replicas.requireDispensable('a');
  await nextTurn();
  answers.a = { group: 'g' };
  clock.advance(50);
  await expect(checked).resolves.toBeUndefined();
});

it('refuses to do without a node that is needed because another is behind', async () => {
  const { replicas } = given({ a: { needed: ['a', 'b'], outOfSync: ['c'] } });
  await expect(replicas.requireDispensable('b')).rejects.toThrow('replicas on c are not in sync');
  await expect(replicas.requireDispensable('c')).resolves.toBeUndefined();
});
