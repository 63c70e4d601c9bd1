import { expect, test } from 'vitest';
import { Bundler } from '../src/bundler.js';

function given(result = () => Promise.resolve()) {
  const sent: number[][] = [];
  const send = (messages: number[]) => {
    sent.push(messages);
    return result();
  };
  return { sent, bundler: new Bundler({ send, defer: queueMicrotask }) };
}

test('sends the messages of each turn together', async () => {
  const { bundler, sent } = given();
  await Promise.all([bundler.add(1, 10), bundler.add(2, 10)]);
  await bundler.add(3, 10);
  expect(sent).toEqual([[1, 2], [3]]);
});

test('sends a large message alone, and keeps the order', async () => {
  const { bundler, sent } = given();
  await Promise.all([10, 1_000_000, 0, 200_000, 200_000].map((bytes, at) => bundler.add(at, bytes)));
  expect(sent).toEqual([[0], [1], [2, 3], [4]]);
});

test('puts at most 1,000 messages into a bundle', async () => {
  const { bundler, sent } = given();
  await Promise.all(Array.from({ length: 2001 }, (_, at) => bundler.add(at, 0)));
  expect(sent.map(({ length }) => length)).toEqual([1000, 1000, 1]);
});

test('reports the error of a bundle for each of its messages', async () => {
  const { bundler } = given(() => Promise.reject(new Error('over')));
  const errors = await Promise.all([1, 2].map((message) => bundler.add(message, 0).catch(String)));
  expect(errors).toEqual(['Error: over', 'Error: over']);
});
