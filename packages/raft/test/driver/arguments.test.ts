import { expect, test } from 'vitest';
import { memberId } from '../../src/index.js';
import { One, outcomeOf } from './one.js';

test.each([['text'], [undefined], [[1, 2]]])('proposes none of a list that contains %j', async (entry) => {
  const { group } = await new One().open();
  const { lastIndex } = group.status;
  expect(() => group.proposeAll([Uint8Array.of(1), entry as never])).toThrow(TypeError);
  expect(group.status.lastIndex).toBe(lastIndex);
  expect(await outcomeOf(group.propose(Uint8Array.of(2)))).toMatchObject({ kind: 'committed' });
});

test('refuses an undefined member and keeps running', async () => {
  const { group } = await new One().open();
  const changed = group.changeMembers(group.status.configuration.index, [group.self], [undefined as never]);
  expect(await outcomeOf(changed)).toBeInstanceOf(TypeError);
  expect(group.state).toBe('running');
});

test('answers a transfer without a target', async () => {
  const { group } = await new One().open();
  expect(await outcomeOf(group.transfer(undefined as never))).toBe(false);
});

test.each([
  ['electionTimeoutMs', '300'],
  ['readTimeoutMs', '5000'],
  ['copyBytesPerSecond', null],
  ['isPreVoteOn', 'false'],
  ['self', 'a'],
])('refuses the setting %s: %j', async (name, value) => {
  await expect(new One({ init: { [name]: value } }).open()).rejects.toThrow(new RegExp(`^${name} must`));
});

test('uses the default for a setting that is undefined', async () => {
  const init = { electionTimeoutMs: undefined, readsMax: undefined } as never;
  const { group } = await new One({ init }).open();
  expect(await outcomeOf(group.read())).toBe(group.appliedIndex);
});

test('refuses a member id without a node id', () => {
  expect(() => memberId(undefined as never, 'disk')).toThrow(TypeError);
  expect(memberId(1 as never, 'disk')).toBe('1@disk');
});
