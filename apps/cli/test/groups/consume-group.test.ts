import { type Commitlog, CommitlogError } from '@commitlog/client';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { consumeGroup, type MemberOptions } from '../../src/groups/consume-group.js';
import type { Invocation } from '../../src/invocation.js';

it('warns once a minute of records that it cannot read, also without a terminal', async () => {
  const clock = new SimulatedClock();
  const { signal } = new AbortController();
  const consumer = ({ on }: { on: { error(error: CommitlogError): void } }) => ({
    async run() {
      on.error(new CommitlogError('UNAVAILABLE', 'an election', { retryable: true }));
      for (const message of ['first', 'second', 'third']) {
        on.error(new CommitlogError('UNAVAILABLE', message, { retryable: true, offset: 7 }));
        clock.advance(30_000);
      }
    },
    close() {},
  });
  const client = { consumer, groups: { async *list() {} } } as unknown as Commitlog;
  const lines: string[] = [];
  const err = { write: (line: string) => lines.push(line) };
  const world = { clock, environment: {}, out: { write() {}, closed: signal }, err };
  const options = { logs: [], follow: true, limit: 1, format: 'value', insecure: true } as unknown as MemberOptions;
  await consumeGroup(client, options, signal, { world, format: 'text' } as unknown as Invocation);
  expect(lines.join('').match(/(?<=warning: ).*/g)).toEqual(['first', 'third']);
});
