import { expect, it, onTestFinished } from 'vitest';
import { on, type Row, type Side } from '../../../bench/everyday/row.js';
import { Runner } from '../../../bench/everyday/runner.js';
import { withoutServers } from '../../../bench/everyday/systems/programs.js';

it('alternates the sides, and gives only a failed one new servers for the next row', async () => {
  const runner = new Runner({ baseline: undefined, rounds: 3, sliceMs: 1, warmUpMs: 0, scale: 100 });
  onTestFinished(() => runner.keepOnlyFor([]));
  const [slices, written]: [string[], string[]] = [[], []];
  const sideOf = (name: string, failingSlice?: number): Side =>
    on(withoutServers(name), async (_, { once }) => {
      await once('input', async () => written.push(name));
      return {
        unit: 'ms',
        async slice() {
          if (slices.push(name) === failingSlice) throw new Error('a record is missing');
          return 1;
        },
      };
    });
  const row: Row = { name: 'reads/page', title: '', commitlog: sideOf('ours'), peer: sideOf('theirs', 4) };

  expect(await runner.measure(row)).toMatchObject([{ slices: [1, 1, 1] }, { error: 'a record is missing' }]);
  expect(slices).toEqual(['ours', 'theirs', 'ours', 'theirs', 'ours']);
  expect(await runner.measure(row)).toMatchObject([{ slices: [1, 1, 1] }, { slices: [1, 1, 1] }]);
  expect(written.toSorted()).toEqual(['ours', 'theirs', 'theirs']);
});
