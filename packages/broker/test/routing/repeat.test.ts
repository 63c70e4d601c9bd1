import { ApiError } from '@commitlog/api';
import type { Wakeup } from '@commitlog/runtime';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { repeatUntilDeadline } from '../../src/routing/repeat.js';
import { caller } from '../test-broker.js';

it.each([
  { code: 'DEADLINE_EXCEEDED', problem: undefined, reported: 'earlier' },
  { code: 'DEADLINE_EXCEEDED', problem: 'indexing', reported: 'last' },
  { code: 'RESOURCE_EXHAUSTED', problem: 'budget', reported: 'last' },
] as const)(
  'reports the $reported error if the last one has the problem $problem',
  async ({ code, problem, reported }) => {
    const errors = [
      new ApiError('UNAVAILABLE', 'earlier'),
      new ApiError(code, 'last', { metadata: problem ? { problem } : {} }),
    ];
    const components = { clock: new SimulatedClock(), wakeup: { next: async () => {} } as unknown as Wakeup };
    await expect(repeatUntilDeadline(caller, components, () => Promise.reject(errors.shift()))).rejects.toThrow(
      reported,
    );
  },
);
