import { SeededRandom } from '@commitlog/simulation';
import { beforeEach, expect, it } from 'vitest';
import { GatewayProducers, type RequestEnd } from '../../src/requests/gateway-producers.js';

let producers: GatewayProducers;

beforeEach(() => {
  producers = new GatewayProducers(new SeededRandom('gateway'));
});

function request(log: string, end: RequestEnd = 'appended') {
  const producer = producers.take(log);
  producers.release(log, producer, end);
  return producer;
}

function useManyOtherLogs(): void {
  for (let count = 0; count < 10_000; count += 1) request(`other-${count}`);
}

it('uses the same id with a higher epoch in a log that it has forgotten', () => {
  const first = request('chat');
  useManyOtherLogs();
  const second = request('chat');
  expect(second).toMatchObject({ id: first.id, sequence: 0 });
  expect(second.epoch).toBeGreaterThan(first.epoch);
});

it('repeats the number of a refused request, but never that of a failed one', () => {
  const refused = request('chat', 'refused');
  expect(request('chat', 'failed')).toEqual(refused);
  expect(request('chat')).toEqual({ ...refused, epoch: refused.epoch + 1 });
});

it('does not fence a request that waits while many other logs are used', () => {
  const waiting = producers.take('chat');
  useManyOtherLogs();
  expect(request('chat').id).not.toBe(waiting.id);
});
