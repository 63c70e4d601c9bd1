import { expect, test } from 'vitest';
import { Lateness } from '../../src/driver/lateness.js';

function pass(lateness: Lateness, ms: number, tickMs: number) {
  for (let passedMs = 0; passedMs < ms; passedMs += tickMs) lateness.note(50, tickMs);
  return lateness.backlogMs;
}

test('the backlog of a starved node outlasts a few idle seconds, and then ends', () => {
  const lateness = new Lateness();
  pass(lateness, 10_000, 400);
  expect(pass(lateness, 4000, 50)).toBeGreaterThan(2000);
  expect(pass(lateness, 15_000, 50)).toBe(0);
});

test('one pause leaves no lasting backlog', () => {
  const lateness = new Lateness();
  expect(pass(lateness, 1000, 1000)).toBeGreaterThan(0);
  expect(pass(lateness, 1000, 50)).toBe(0);
});
