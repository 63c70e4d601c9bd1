import { expect, it } from 'vitest';
import { fuzz } from './cases.js';

it('mutated input causes no failure, and reaches every outcome', async () => {
  const { outcomes, failures } = await fuzz(1, 1000);
  expect(failures).toEqual([]);
  expect(Object.keys(outcomes)).toHaveLength(8);
});
