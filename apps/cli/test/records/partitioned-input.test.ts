import { expect, it } from 'vitest';
import { PartitionedInput } from '../../src/records/partitioned-input.js';

it('counts only the lines before the first gap as appended', () => {
  const input = new PartitionedInput(Buffer.from('\n'));
  const place = { offset: 0, term: 1, timeMs: 0 };
  input.acknowledged(place, { record: 2, line: 3, log: 'a/1' });
  expect(input.lines).toMatchObject({ appendedLines: 0, possibleLines: 3 });
  input.acknowledged(place, { record: 1, line: 1, log: 'a/0' });
  input.failed({ outcome: 'unknown' }, { record: 3, line: 4, log: 'a/0' });
  input.acknowledged(place, { record: 4, line: 5, log: 'a/1' });
  expect(input.lines).toMatchObject({ appendedLines: 3, possibleLines: 5 });
  expect(input.report).toMatch(/lines 4 to 5.*a\/0 +1 +4\n *a\/1 +5 +5/s);
});

it('reports a failure in a thousand partitions in a few lines, and keeps all for programs', () => {
  const input = new PartitionedInput(Buffer.from('\n'));
  for (let line = 1; line <= 1000; line += 1)
    input.failed({ outcome: 'unknown' }, { record: line, line, log: `a/${line}` });
  expect(input.report.trimEnd().split('\n')).toHaveLength(11);
  expect(input.report).toContain('and 992 other partitions');
  expect(input.lines.partitions).toHaveLength(1000);
});

it('says nothing about single partitions after a growth', () => {
  const input = new PartitionedInput(Buffer.from('\n'), () => true);
  input.acknowledged({ offset: 0, term: 1, timeMs: 0 }, { record: 2, line: 2, log: 'a/0' });
  expect(input.lines).toEqual({ appendedLines: 0, possibleLines: 2 });
  expect(input.report).toBe('The log may have some of lines 1 to 2. If you repeat them, it gets these twice.\n');
});
