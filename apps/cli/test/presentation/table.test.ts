import { expect, it } from 'vitest';
import { numeric, table } from '../../src/presentation/table.js';

const columns = ['name', numeric('bytes'), 'purpose'];

it('fits columns to their cells, aligns numbers right, and ends no line in spaces', () => {
  const rows = [
    ['a', '1', 'first'],
    ['longer', '1,234,567', ''],
  ];
  expect(table(columns, rows)).toBe(
    ['  name        bytes  purpose', '  a               1  first', '  longer  1,234,567', ''].join('\n'),
  );
});

it('omits rows in the middle of a long table, and says how many', () => {
  const rows = Array.from({ length: 100 }, (_, at) => [`row ${at}`, '1', '']);
  const lines = table(columns, rows, { rowsMax: 5 }).trimEnd().split('\n');
  expect(lines.map((line) => line.trim().replace(/ +1$/, ''))).toEqual([
    'name    bytes  purpose',
    'row 0',
    'row 1',
    '… 96 more …',
    'row 98',
    'row 99',
  ]);
});
