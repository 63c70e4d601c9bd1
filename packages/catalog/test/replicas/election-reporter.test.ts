import type { Role } from '@commitlog/raft';
import { describe, expect, it } from 'vitest';
import { electionReporter } from '../../src/replicas/election-reporter.js';

/** @param roles a follower or a leader knows a leader */
function messagesOf(roles: readonly Role[]): string[] {
  const messages: string[] = [];
  const info = (_fields: object, message: string): void => void messages.push(message);
  const report = electionReporter(() => ({ name: 'orders', group: 'g1' }), { info });
  for (const role of roles) report(role, 2, role.endsWith('candidate') ? null : 'n1@a', 'a cause');
  return messages;
}

describe('electionReporter', () => {
  it('logs a campaign after the loss of a leader', () => {
    expect(messagesOf(['follower', 'pre-candidate', 'candidate', 'leader'])).toEqual([
      'raft: candidate in term 2 (a cause)',
    ]);
  });

  it.each<[string, Role[]]>([
    ['a first election', ['pre-candidate', 'candidate', 'leader']],
    ['a transfer', ['follower', 'candidate', 'leader']],
    ['a lost pre-vote', ['follower', 'pre-candidate', 'follower']],
  ])('is silent about %s', (_, roles) => {
    expect(messagesOf(roles)).toEqual([]);
  });
});
