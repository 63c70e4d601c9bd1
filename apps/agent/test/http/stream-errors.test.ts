import { MissingStream } from '@commitlog/broker';
import { expect, it } from 'vitest';
import { streamErrorOf } from '../../src/http/stream-errors.js';

it('advises creating a missing stream, unless that could hide dead letters', () => {
  const messageOf = (name: string): string => (streamErrorOf(new MissingStream(name)) as Error).message;
  expect(messageOf('orders')).toContain('create it with PUT');
  expect(messageOf('orders.dead')).not.toContain('create it');
});
