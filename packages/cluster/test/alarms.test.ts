import { SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { type Alarm, Alarms } from '../src/alarms.js';

function started() {
  const clock = new SimulatedClock();
  const lines: string[] = [];
  const log = (_: object, line: string): void => void lines.push(line);
  const alarms = new Alarms({ clock, logger: { debug: log, info: log, warn: log, error: log } });
  alarms.start();
  return { alarms, clock, lines };
}

it('logs each subject once while its message changes, and the end after the last one', () => {
  const { alarms, clock, lines } = started();
  let present: readonly string[] = [];
  const alarmOf = (message: string): Alarm => ({ kind: 'behind', subject: message[0]!, message });
  alarms.watch({ logging: { headline: 'lag', ended: 'no lag' }, alarms: () => present.map(alarmOf) });
  for (present of [['a by 1'], ['a by 2', 'b by 1'], ['b by 2'], [], []]) clock.advance(5000);
  expect(lines).toEqual(['lag. a by 1', 'lag. b by 1', 'no lag']);
});

it('asks a source that is no watch only on demand', () => {
  const { alarms, clock } = started();
  const source = vi.fn<() => Alarm[]>(() => [{ kind: 'costly', message: '' }]);
  alarms.add(source);
  clock.advance(60_000);
  expect(source).not.toHaveBeenCalled();
  expect(alarms.current).toHaveLength(1);
});

it('logs nothing after it has stopped', () => {
  const { alarms, clock, lines } = started();
  const present: Alarm[] = [];
  alarms.watch({ logging: { ended: '' }, alarms: () => present });
  alarms.stop();
  present.push({ kind: 'late', message: '' });
  clock.advance(60_000);
  expect(lines).toEqual([]);
});
