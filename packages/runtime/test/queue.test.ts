import { expect, it } from 'vitest';
import { Queue } from '../src/queue.js';

it('behaves like an array for every short sequence of operations', () => {
  const operations: ((queue: Queue<number>, array: number[], item: number) => [unknown, unknown])[] = [
    (queue, array, item) => [queue.push(item), void array.push(item)],
    (queue, array) => [queue.shift(), array.shift()],
    (queue, array) => [queue.take(2), array.splice(0, 2)],
    (queue, array) => [queue.truncate(3), array.splice(3)],
  ];
  const steps = 5;
  for (let sequence = 0; sequence < operations.length ** steps; sequence += 1) {
    const array = [-5, -4, -3, -2, -1];
    const queue = new Queue<number>();
    for (const item of array) queue.push(item);
    for (let step = 0; step < steps; step += 1) {
      const operation = operations[Math.floor(sequence / operations.length ** step) % operations.length]!;
      const [found, expected] = operation(queue, array, step);
      const state = [found, [...queue], queue.length, queue.peek(), queue.peek(queue.length - 1)];
      expect(state).toEqual([expected, array, array.length, array[0], array.at(-1)]);
    }
  }
});
