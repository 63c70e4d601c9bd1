import { expect, test } from 'vitest';
import { batchOf, Logs, valuesIn } from './logs.js';

test.each([[null], [-1], ['']])('keeps the records of a carried log whose ageMsMax is %j', async (ageMsMax) => {
  const carriedRetention = () => ({ ageMsMax }) as never;
  const logs = await new Logs('age', { carriesLogs: true, retention: { checkMs: 100 }, carriedRetention }).startAll();
  const log = (await logs.leading()).carried('small');
  await logs.settled(log.append(batchOf(['tea'])));
  await logs.pass(500);
  expect(await valuesIn(log)).toEqual(['0 tea']);
  await expect(log.retain(carriedRetention(), logs.clock.wallMs())).rejects.toMatchObject({ code: 'settings' });
  await logs.stop();
});

test('removes old records of other carried logs if carriedRetention throws for one', async () => {
  const carriedRetention = (id: string) => {
    if (id === 'first') throw new Error('no such log');
    return { ageMsMax: 100 };
  };
  const logs = await new Logs('throws', {
    carriesLogs: true,
    retention: { checkMs: 100 },
    carriedRetention,
  }).startAll();
  const leader = await logs.leading();
  for (const id of ['first', 'second']) await logs.settled(leader.carried(id).append(batchOf(['tea'])));
  await logs.pass(500);
  expect([leader.carried('first').firstOffset, leader.carried('second').firstOffset]).toEqual([0, 1]);
  await logs.stop();
});

test.each([
  ['dir', undefined],
  ['dir', ''],
  ['firstOffset', -1],
  ['firstOffset', '5'],
  ['producersMax', 0],
  ['producersMax', Number.NaN],
  ['carriedRangeBytes', Number.NaN],
])('refuses the setting %s: %s before it creates a file', async (name, value) => {
  const logs = new Logs('settings', { [name]: value });
  await expect(logs.start(0)).rejects.toMatchObject({ code: 'settings', message: expect.stringContaining(name) });
  expect(logs.disks[0]!.paths()).toEqual([]);
});

test('refuses a group epoch that is text, which would be compared by its letters', async () => {
  const logs = await new Logs('epoch').startAll();
  const opened = (await logs.leading()).openProducer({ name: 'group', groupEpoch: '10' as never });
  await expect(logs.settled(opened)).rejects.toMatchObject({ code: 'invalid' });
  await logs.stop();
});

test('refuses an offset or a name in place of the options', async () => {
  const logs = await new Logs('options').startAll();
  const leader = await logs.leading();
  await expect(logs.settled(leader.append(batchOf(['tea']), 9 as never))).rejects.toMatchObject({ code: 'invalid' });
  await expect(logs.settled(leader.openProducer('name' as never))).rejects.toMatchObject({ code: 'invalid' });
  expect(leader.endOffset).toBe(0);
  await logs.stop();
});
