import { expect, it } from 'vitest';
import { Reservations } from '../src/connection/reservations.js';

it('serves the connection that holds the least memory first', () => {
  const reservations = new Reservations(200);
  const reserve = (bytes: number, heldBytes: number) =>
    reservations.reserve(
      'orders',
      bytes,
      () => {},
      () => heldBytes,
    );
  const [first] = [reserve(50, 0), reserve(50, 50)];
  const [greedy, modest] = [reserve(50, 100), reserve(5, 0)];
  first.release();
  const next = reserve(5, 5);
  expect([greedy, modest, next].map(({ isGranted }) => isGranted)).toEqual([false, true, true]);
});
