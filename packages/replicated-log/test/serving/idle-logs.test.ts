import { afterEach, expect, test, vi } from 'vitest';
import { CarriedBatches } from '../../src/carried/carried-batches.js';
import { encodeRequest } from '../../src/index.js';
import { LiveTables, PackedTables } from '../../src/state/state-tables.js';
import { batchOf, Logs, valuesIn } from '../logs.js';

const checkMs = 50;
const settings = { carriesLogs: true, retention: { checkMs } };

afterEach(() => void vi.restoreAllMocks());

test('describes and reads an idle log without unpacking it, and still knows a retry', async () => {
  const logs = await new Logs('idle', settings).startAll();
  const tea = (await logs.leading()).carried('tea');
  const producer = await logs.settled(tea.openProducer());
  await logs.settled(tea.append(batchOf(['a'], producer)));
  await logs.settled(tea.appendRequest(encodeRequest({ close: true })));
  await logs.settle();
  const [description, range] = [tea.describe(), tea.timeRangeAt(0)];
  await logs.pass(3 * checkMs);
  const unpack = vi.spyOn(PackedTables.prototype, 'unpack');

  expect([tea.describe(), tea.isClosed, await valuesIn(tea)]).toEqual([description, true, ['0 a']]);
  expect(unpack).not.toHaveBeenCalled();

  expect(await logs.settled(tea.append(batchOf(['a'], producer)))).toMatchObject({ baseOffset: 0, isDuplicate: true });
  expect(unpack).toHaveBeenCalledOnce();
  expect(tea.timeRangeAt(0)).toEqual(range);
  await logs.stop();
});

test('wakes a reader that has waited while the log was idle and another read ended', async () => {
  const logs = await new Logs('idle reader', settings).startAll();
  const tea = (await logs.leading()).carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  await logs.settle();
  const next = tea.read({ from: 'end', follow: true }).next();
  await valuesIn(tea);
  await logs.pass(3 * checkMs);

  await logs.settled(tea.append(batchOf(['b'])));

  expect((await logs.settled(next)).value).toMatchObject({ firstOffset: 1, nextOffset: 2 });
  await logs.stop();
});

test('does not pack the state on which proposals in flight are based', async () => {
  const logs = await new Logs('in flight', { ...settings, retention: { checkMs: 5 } }).startAll();
  const leader = await logs.leader();
  const tea = logs.logs[leader]!.carried('tea');
  const producer = await logs.settled(tea.openProducer());
  await logs.settle();
  await logs.pass(20);
  const pack = vi.spyOn(LiveTables.prototype, 'pack');
  logs.cutOff(leader);

  const appended = Promise.allSettled([tea.append(batchOf(['a'], producer))]);
  await logs.pass(20);

  expect(pack).not.toHaveBeenCalled();
  logs.heal();
  await logs.settled(appended);
  await logs.until('it is packed', () => pack.mock.calls.length > 0);
  await logs.stop();
});

test('retention reads a log only once its first record is due, also in an older carrier', async () => {
  const carriedRetention = (id: string) => (id === 'tea' ? { ageMsMax: 1000, bytesMax: 10_000 } : {});
  const logs = await new Logs('not due', { ...settings, carriedRetention }).startAll();
  const group = await logs.leading();
  await logs.settled(group.carried('lasting').append(batchOf(['a'])));
  await logs.pass(1500);
  const read = vi.spyOn(CarriedBatches.prototype, 'read');
  const tea = group.carried('tea');
  await logs.settled(tea.append(batchOf(['a'])));
  await logs.pass(800);
  await logs.settled(tea.append(batchOf(['b'])));
  expect(read).not.toHaveBeenCalled();

  await logs.pass(400);

  expect(await valuesIn(tea)).toEqual(['1 b']);
  await logs.stop();
});
