import { ApiError, type ApiErrorCode } from '@commitlog/api';
import { KafkaError } from '@commitlog/kafka';
import { expect, it } from 'vitest';
import { SequenceErrors } from '../../src/kafka/sequence-errors.js';

const [again, gap] = ['NOT_LEADER_OR_FOLLOWER', 'OUT_OF_ORDER_SEQUENCE_NUMBER'];

function connection() {
  const errors = new SequenceErrors();
  const send = async (sequence: number, result: ApiErrorCode | 'ok' | Promise<ApiErrorCode>, partition = 'tea/0') => {
    const appended = Promise.resolve(result).then((code) => code === 'ok' || Promise.reject(new ApiError(code, code)));
    return await errors.follow(partition, sequence, appended).then(
      () => 'ok',
      ({ code }) => code,
    );
  };
  return { errors, send };
}

it.each(['OUTCOME_UNKNOWN', 'NO_LEADER', 'OVERLOADED', 'NO_SPACE'] as const)(
  'hides the gap after a batch that was already answered with %s',
  async (code) => {
    const { send } = connection();
    await send(2 ** 31 - 1, code);
    expect([await send(4, 'SEQUENCE_GAP'), await send(9, 'UNKNOWN_PRODUCER')]).toEqual([again, again]);
  },
);

it('waits for the outcome of the previous batch', async () => {
  const { send } = connection();
  const late = new Promise<ApiErrorCode>((resolve) => setImmediate(resolve, 'OUTCOME_UNKNOWN'));
  expect(await Promise.all([send(0, late), send(1, 'UNKNOWN_PRODUCER')])).toEqual(['REQUEST_TIMED_OUT', again]);
});

it('hides the gap after a batch whose topic could not be looked up', async () => {
  const { errors, send } = connection();
  errors.refused('tea/0', new KafkaError('NOT_LEADER_OR_FOLLOWER', 'the catalog has no leader'));
  expect(await send(4, 'SEQUENCE_GAP')).toBe(again);
});

it('reports a gap that no failure explains, or whose batch comes again', async () => {
  const { send } = connection();
  await send(0, 'MESSAGE_TOO_LARGE');
  expect(await send(4, 'SEQUENCE_GAP')).toBe(gap);
  await send(0, 'NO_LEADER');
  expect(await send(4, 'SEQUENCE_GAP', 'tea/1')).toBe(gap);
  expect([await send(4, 'SEQUENCE_GAP'), await send(4, 'SEQUENCE_GAP')]).toEqual([again, gap]);
  await send(0, 'NO_LEADER');
  expect([await send(0, 'ok'), await send(4, 'SEQUENCE_GAP')]).toEqual(['ok', gap]);
});
