import { expect, it } from 'vitest';
import { diskA, diskB, diskC, diskD, SystemNodes } from './system-nodes.js';

it('the other founders begin without one that is down, and it joins when it returns', async () => {
  const nodes = new SystemNodes({ n1: diskA, n2: diskB, n3: diskC });
  await nodes.start('n1', diskA);
  expect(nodes.founders).toEqual([`n1@${diskA}`, `n2@${diskB}`, `n3@${diskC}`]);
  await nodes.start('n2', diskB);
  await nodes.until(() => nodes.voters.length === 3);
  await nodes.start('n3', diskC);
  const last = nodes.running.get('n3')!.opened!.member;
  await nodes.until(() => last.leader !== null && last.appliedIndex > 1);
});

it('a founder that has lost its disk is replaced by its new disk', async () => {
  const nodes = new SystemNodes({ n1: diskA, n2: diskB, n3: diskC });
  await nodes.start('n1', diskA);
  await nodes.start('n2', diskB);
  await nodes.start('n3', diskD);
  await nodes.until(() => nodes.voters.join() === [`n1@${diskA}`, `n2@${diskB}`, `n3@${diskD}`].join());
});

it('another leader keeps the founders that the first one has named', async () => {
  const nodes = new SystemNodes({ n1: diskA, n2: diskB, n3: diskC });
  await nodes.start('n1', diskA);
  const { metadata } = nodes;
  nodes.leader = 'n2';
  await nodes.start('n2', diskB);
  await nodes.until(() => nodes.voters.length === 3);
  expect(nodes.metadata).toBe(metadata);
});

it('the only founder leads before its first tick', async () => {
  const nodes = new SystemNodes({ n1: diskA });
  await nodes.start('n1', diskA);
  await nodes.until(() => nodes.voters.length === 1);
  expect(nodes.clock.monotonicMs()).toBeLessThan(50);
});

it('a new learner votes before the next regular check of the members', async () => {
  const nodes = new SystemNodes({ n1: diskA }, { stableMs: 10, everyMs: 1000 });
  await nodes.start('n1', diskA);
  await nodes.start('n2', diskB);
  await nodes.start('n3', diskC);
  const { member } = nodes.running.get('n1')!.opened!;
  await nodes.until(() => member.status.configuration.configuration.learners.length === 2);
  const addedMs = nodes.clock.monotonicMs();
  await nodes.until(() => nodes.voters.length === 3);
  expect(nodes.clock.monotonicMs() - addedMs).toBeLessThan(500);
});
