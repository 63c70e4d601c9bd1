import { expect, it } from 'vitest';
import { checkAccess, hasConditionalPut, withRetries } from '../src/index.js';
import { simulate } from './world.js';

it.each([
  ['read', 'list'],
  ['read', 'getRange'],
  ['write', 'list'],
  ['write', 'put'],
  ['write', 'getRange'],
  ['write', 'delete'],
] as const)('the check for %s access fails if %s is denied', async (access, denied) => {
  const { store, components } = simulate();
  store.objects.set('a', Buffer.from('x'));
  store.faultOf = ({ method }) => (method === denied ? 'deny' : undefined);
  await expect(checkAccess(store, { access }, components)).rejects.toMatchObject({ code: 'settings' });
  expect(store.objects.size).toBe(denied === 'delete' ? 2 : 1);
});

it('the check for read access writes nothing', async () => {
  const { store, components } = simulate();
  await checkAccess(store, { access: 'read' }, components);
  expect(store.requests).toMatchObject({ put: 0, delete: 0 });
});

it.each([
  ['hang', 8200, 'no complete answer'],
  ['fail-before', 200, 'simulated fault'],
] as const)('the check reports %s within %i ms, also for a bucket with retries', async (fault, ms, message) => {
  const { store, clock, components, run } = simulate();
  store.faultOf = () => fault;
  const bucket = withRetries(store, { patience: { waitMs: 900_000 } }, components);
  await expect(run(checkAccess(bucket, { access: 'write' }, components))).rejects.toThrow(message);
  expect(clock.monotonicMs()).toBeLessThanOrEqual(ms);
});

it.each([true, false])('the probe survives a lost answer; conditions are ignored: %s', async (ignoresConditions) => {
  const { store, components, run } = simulate({ ignoresConditions }, [undefined, 'fail-after']);
  expect(await run(hasConditionalPut(withRetries(store, {}, components), {}))).toBe(!ignoresConditions);
  expect(store.objects.size).toBe(ignoresConditions ? 0 : 1);
});

it('the check waits for a throttling server only if the bucket does', async () => {
  const { store, components, run } = simulate({}, Array(9).fill('throttle'));
  await expect(run(checkAccess(store, { access: 'read' }, components))).rejects.toMatchObject({ code: 'temporary' });
  await run(
    checkAccess(withRetries(store, { patience: { waitMs: 60_000 } }, components), { access: 'read' }, components),
  );
});
