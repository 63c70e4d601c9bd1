import { SeededRandom } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { Neighbours, type NodeHeartbeat } from '../../src/driver/neighbours.js';

/** A node that notes what it learns of the others. */
function node(seed: string): { readonly told: string[]; readonly neighbours: Neighbours } {
  const told: string[] = [];
  const events = {
    lost: (other: string) => void told.push(`${other} is lost`),
    restarted: (other: string) => void told.push(`${other} has restarted`),
    changed: (other: string) => void told.push(`${other} has changed`),
    left: (other: string, group: string) => void told.push(`${other} has left ${group}`),
  };
  return {
    told,
    neighbours: new Neighbours({ electionTimeoutMs: 100, tickMs: 50 }, { random: new SeededRandom(seed), events }),
  };
}

/** Its next heartbeat to a node with which it has a group in common. */
function sent({ neighbours }: ReturnType<typeof node>, to: string): NodeHeartbeat {
  return neighbours.heartbeats(new Set([to]))[0]![1];
}

test('a node is heard from its first heartbeat until three ticks without any', () => {
  const [a, b] = [node('a'), node('b')];
  a.neighbours.receive('b', sent(b, 'a'));
  expect([...a.neighbours.heard]).toEqual(['b']);
  for (let tick = 0; tick < 2; tick++) a.neighbours.tick();
  expect([...a.neighbours.heard]).toEqual(['b']);
  a.neighbours.tick();
  expect([...a.neighbours.heard]).toEqual([]);
  expect(a.told).toEqual(['b has changed', 'b is lost', 'b has changed']);
});

test('a restart is noticed, although the node was never silent', () => {
  const [a, b, again] = [node('a'), node('b'), node('b again')];
  a.neighbours.receive('b', sent(b, 'a'));
  a.told.length = 0;
  a.neighbours.receive('b', sent(again, 'a'));
  expect(a.told).toEqual(['b has restarted', 'b has changed']);
});

test('a late heartbeat does not hide the silence of its node', () => {
  const [a, b] = [node('a'), node('b')];
  const late = sent(b, 'a');
  a.neighbours.receive('b', sent(b, 'a'));
  for (let tick = 0; tick < 3; tick++) {
    a.neighbours.receive('b', late);
    a.neighbours.tick();
  }
  expect([...a.neighbours.heard]).toEqual([]);
});

test('a node repeats that it no longer leads a group until the other one has heard it', () => {
  const [a, b] = [node('a'), node('b')];
  b.neighbours.receive('a', sent(a, 'b'));
  a.neighbours.leave('orders', 'b');
  // This answer is older than the news.
  a.neighbours.receive('b', sent(b, 'a'));
  sent(a, 'b');
  b.neighbours.receive('a', sent(a, 'b'));
  expect(b.told).toContain('a has left orders');
  a.neighbours.receive('b', sent(b, 'a'));
  expect(sent(a, 'b').left).toEqual([]);
});

test('a node answers others with which it knows no group, and they do not answer that', () => {
  const [a, b] = [node('a'), node('b')];
  b.neighbours.receive('a', sent(a, 'b'));
  const [[to, answer] = []] = b.neighbours.heartbeats(new Set());
  expect([to, answer?.isAnswer]).toEqual(['a', true]);
  a.neighbours.receive('b', answer!);
  expect([...a.neighbours.heard]).toEqual(['b']);
  expect(a.neighbours.heartbeats(new Set())).toEqual([]);
});
