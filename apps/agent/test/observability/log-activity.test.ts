import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { LogActivity, type LogSample } from '../../src/observability/log-activity.js';

const minuteMs = 60_000;

function sampleOf(name: string, endOffset: number, values: Partial<LogSample> = {}): LogSample {
  return { id: name, name, createdMs: 0, isLeader: true, endOffset, bytes: 10, ...values };
}

it('counts what this node has appended since its start', () => {
  const clock = new SimulatedClock();
  clock.advance(minuteMs);
  const activity = new LogActivity(clock);
  const observed = (endOffset: number, isLeader = true) => {
    const isNew = { createdMs: clock.wallMs(), isLeader };
    const values = activity.observe([
      sampleOf('old', 1000 + endOffset, { isLeader }),
      sampleOf('new', endOffset, isNew),
    ]);
    return Object.fromEntries(values.map(({ log, appended }) => [log, appended]));
  };
  expect(observed(5)).toEqual({ old: 0, new: 5 });
  expect(observed(7)).toEqual({ old: 2, new: 7 });
  // Another node leads meanwhile.
  expect(observed(20, false)).toEqual({ old: 2, new: 7 });
  expect(observed(30)).toEqual({ old: 2, new: 7 });
  expect(observed(31)).toEqual({ old: 3, new: 8 });
});

it('names the 100 busiest logs, and adds up the others', () => {
  const clock = new SimulatedClock();
  const activity = new LogActivity(clock);
  const ends = Array.from({ length: 300 }, () => 0);
  const scrape = (added: (at: number) => number) => {
    clock.advance(minuteMs);
    for (const at of ends.keys()) ends[at]! += added(at);
    return activity.observe(
      ends.map((end, at) => sampleOf(`log-${at}`, end, { bytes: at % 3 === 0 && at < 60 ? 20 : 10 })),
    );
  };
  scrape(() => 0);
  const isBusy = (at: number) => at % 3 === 0;
  const first = scrape((at) => (isBusy(at) ? 10 : 1));
  expect(first).toHaveLength(101);
  expect(first.slice(0, 100).every(({ log }) => isBusy(Number(log.slice(4))))).toBe(true);
  expect(first.at(-1)).toEqual({ log: '(others)', appended: 200, bytes: 2000 });

  // A little more work elsewhere changes no names. Much more does.
  const names = (values: typeof first) => new Set(values.map(({ log }) => log));
  expect(names(scrape((at) => (isBusy(at) ? 10 : 15)))).toEqual(names(first));
  const later = scrape((at) => (at === 1 ? 1000 : 0));
  expect(later[0]).toEqual({ log: 'log-1', appended: 1000, bytes: 10 });
  expect(later).toHaveLength(101);
  expect(later.at(-1)!.appended).toBe(200 + 200 * 15);
});

it('also names the 20 largest logs, although they are idle', () => {
  const activity = new LogActivity(new SimulatedClock());
  const scrape = (endOffset: number, smallBytes: number) =>
    activity.observe([
      ...Array.from({ length: 150 }, (_, at) => sampleOf(`busy-${at}`, endOffset)),
      sampleOf('small', 0, { bytes: smallBytes }),
      ...Array.from({ length: 20 }, (_, at) => sampleOf(`large-${at}`, 0, { bytes: 1000 + at })),
    ]);
  scrape(0, 500);
  const values = scrape(1, 500);
  expect(values).toHaveLength(121);
  expect(values[100]).toEqual({ log: 'large-19', appended: 0, bytes: 1019 });
  expect(values.at(-1)).toEqual({ log: '(others)', appended: 50, bytes: 50 * 10 + 500 });

  // A log that is only a little larger takes no name from another one.
  expect(scrape(1, 1050).map(({ log }) => log)).not.toContain('small');
  expect(scrape(1, 2000)[100]).toMatchObject({ log: 'small' });
});
