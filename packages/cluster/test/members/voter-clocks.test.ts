import type { ServedLog } from '@commitlog/replicated-log';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { clockAlarms } from '../../src/members/clock-alarms.js';
import { VoterClocks } from '../../src/members/voter-clocks.js';

const hourMs = 3_600_000;

/** @param others how many hours each other voter is ahead of this node */
async function started(others: (number | string)[]): Promise<{ clock: SimulatedClock; clocks: VoterClocks }> {
  const clock = new SimulatedClock();
  const askTime = async (node: string): Promise<number> => {
    const other = others[Number(node)];
    if (typeof other !== 'number') throw new Error('no answer');
    return clock.wallMs() + other * hourMs;
  };
  const clocks = new VoterClocks({ self: 'self' }, { clock, askTime, voters: () => ['self', ...Object.keys(others)] });
  clocks.start();
  await Promise.resolve();
  return { clock, clocks };
}

test.each([
  { others: [], isTrusted: true, hours: 0, alarms: [] },
  { others: [0, -48], isTrusted: true, hours: 0, alarms: [] },
  { others: [48, 'down'], isTrusted: true, hours: 0, alarms: [] },
  { others: ['down', 'down'], isTrusted: false, hours: 0, alarms: [] },
  { others: [-48, 'down'], isTrusted: false, hours: 0, alarms: ['clock-ahead'] },
  { others: [0, -1, -1, -1], isTrusted: false, hours: -1, alarms: ['clock-ahead'] },
  { others: [48, 48], isTrusted: true, hours: 48, alarms: ['clock-behind'] },
])('judges its clock by the other voters: $others', async ({ others, ...expected }) => {
  const { clock, clocks } = await started(others);
  expect({
    isTrusted: clocks.isTrusted,
    hours: (clocks.corrected.wallMs() - clock.wallMs()) / hourMs,
    alarms: [...clockAlarms(clocks, [])].map(({ kind }) => kind),
  }).toEqual(expected);
});

test('distrusts a jump of its clock at once, until the others have the same time', async () => {
  const { clock, clocks } = await started([0, 0]);
  clock.jumpWall(hourMs);
  expect(clocks.isTrusted).toBe(false);
  clock.advance(3000);
  await Promise.resolve();
  expect(clocks.isTrusted).toBe(true);
});

test('takes a jump ahead as the latest time, until new answers contradict it', async () => {
  const others = [0, 0];
  const { clock, clocks } = await started(others);
  clock.jumpWall(24 * hourMs);
  expect(clocks.latestMs).toBe(clock.wallMs());
  others.fill(-24);
  clock.advance(3000);
  await Promise.resolve();
  expect(clocks.latestMs).toBe(clock.wallMs() - 24 * hourMs);
});

test('names the logs whose newest time is ahead', async () => {
  const { clock, clocks } = await started([0, 0]);
  const logs = [0, 48].map((hours) => {
    const log = { member: { isLeader: true }, describe: () => ({ lastAppendTimeMs: clock.wallMs() + hours * hourMs }) };
    return [{ name: `plus-${hours}` }, log as ServedLog] as const;
  });
  expect([...clockAlarms(clocks, logs)]).toMatchObject([
    { message: expect.stringContaining('the log "plus-48" is up to 48 h ahead') },
  ]);
});
