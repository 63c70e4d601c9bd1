import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { mutants as kafkaMutants } from '../../sim/kafka/mutants.js';
import { mutants } from '../../sim/mutants/mutants.js';

test('there are at least 8 planted bugs with unique names', () => {
  expect(new Set(mutants.map((mutant) => mutant.name)).size).toBe(mutants.length);
  expect(mutants.length).toBeGreaterThanOrEqual(8);
});

test.each(mutants)('$name matches the sources', ({ patches }) => {
  for (const { file, find } of patches) {
    const source = readFileSync(new URL(`../../../../${file}`, import.meta.url), 'utf8');
    expect(source.split(find).length, `${file} must contain exactly once: ${find}`).toBe(2);
  }
});

test.each(kafkaMutants)("$name matches the sources of Kafka's groups", ({ patches }) => {
  for (const { file, find } of patches) {
    const source = readFileSync(new URL(`../../../../packages/groups/src/${file}`, import.meta.url), 'utf8');
    expect(source.split(find).length, `${file} must contain exactly once: ${find}`).toBe(2);
  }
});
