import { expect, it } from 'vitest';
import { NodeLiveness } from '../../src/members/node-liveness.js';

const questions = ['isAlive', 'mayAnswer', 'isRunning', 'isMissing', 'isSilent', 'isDown'] as const;

/** The questions about a node that node `a` answers with yes. */
function affirmed(node: string, status: string | undefined, heartbeats: string): string[] {
  const liveness = new NodeLiveness('a', {
    gossip: { member: () => (status === undefined ? undefined : ({ status } as never)) },
    host: { isHeard: () => heartbeats === 'arrive', isSilent: () => heartbeats === 'have stopped' },
  });
  return questions.filter((question) => liveness[question](node));
}

it.each([
  ['alive', 'arrive', ['isAlive', 'mayAnswer', 'isRunning']],
  ['alive', 'never came', ['isAlive', 'mayAnswer', 'isRunning']],
  ['alive', 'have stopped', ['isAlive', 'mayAnswer', 'isRunning', 'isSilent', 'isDown']],
  ['suspect', 'never came', ['mayAnswer', 'isRunning']],
  ['failed', 'arrive', ['isRunning']],
  ['failed', 'never came', ['isMissing', 'isDown']],
  ['failed', 'have stopped', ['isMissing', 'isSilent', 'isDown']],
  ['left', 'arrive', ['isMissing', 'isDown']],
  [undefined, 'arrive', ['isRunning']],
  [undefined, 'never came', ['isMissing']],
])('judges a node that is %s in gossip, and whose heartbeats %s', (status, heartbeats, expected) => {
  expect(affirmed('b', status, heartbeats)).toEqual(expected);
});

it('counts this node as up before gossip has started', () => {
  expect(affirmed('a', undefined, 'never came')).toEqual(expect.arrayContaining(['isAlive', 'mayAnswer', 'isRunning']));
});
