import { expect, it } from 'vitest';
import { isCutOff } from '../../src/health/cut-off.js';

/** Each letter is a node. This node is `a`. */
it.each([
  ['a node without links', 'abc', '', 'bc', true],
  ['a node that hears a leader but cannot answer it', 'abc', 'b', 'bc', true],
  ['one of two voters without the other', 'ab', '', 'b', true],
  ['a learner without most voters', 'bcd', '', 'cd', true],
  ['a node in an election after a failure', 'abc', '', 'b', false],
  ['a node with a link only to the leader', 'abcde', 'b', 'cde', false],
  ['a node that reaches one of two leaders', 'abcde', 'cb', 'cde', false],
  ['the only voter without its learners', 'a', '', 'bc', false],
  ['a node that knows no voters yet', '', '', '', false],
])('%s', (_, voters, leaders, unreachable, expected) => {
  const links = { voters: voters.split(''), leaders: leaders.split(''), unreachable: unreachable.split('') };
  expect(isCutOff(links)).toBe(expected);
});
