import type { Log, LogPosition, openLog, ReadOnlyLog, readLog } from '@commitlog/log';
import { expectTypeOf, it } from 'vitest';

// The type check runs these tests.

it('accepts a `Log` without the later methods, and opens one with them', () => {
  expectTypeOf<Omit<Log, 'sizeOf' | 'seal' | 'rest'>>().toExtend<Log>();
  expectTypeOf<Awaited<ReturnType<typeof openLog>>['sizeOf']>().toBeFunction();
});

it('accepts a `ReadOnlyLog` without `start`, and reads one with it', () => {
  expectTypeOf<Omit<ReadOnlyLog, 'start'>>().toExtend<ReadOnlyLog>();
  expectTypeOf<Awaited<ReturnType<typeof readLog>>['start']>().toEqualTypeOf<LogPosition>();
});
