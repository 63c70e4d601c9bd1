import { ApiError, type ApiErrorCode } from '@commitlog/api';
import type { KafkaError } from '@commitlog/kafka';
import { SimulatedClock } from '@commitlog/simulation';
import { describe, expect, it } from 'vitest';
import { kafkaErrorOf } from '../src/errors.js';
import { FailedBatches } from '../src/failed-batches.js';

const again = 'NOT_LEADER_OR_FOLLOWER';

function connection() {
  const clock = new SimulatedClock();
  const failures = new FailedBatches({ clock });
  /** @param result what the log says, if the batch gets there */
  const send = (sequence: number | undefined, result: ApiErrorCode | 'ok', { partition = 'tea/0', epoch = 0 } = {}) => {
    try {
      const admitted = failures.admit(
        partition,
        sequence === undefined ? undefined : { producerId: 7, epoch, sequence, count: 5 },
      );
      if (result === 'ok') return 'ok';
      const error = kafkaErrorOf(new ApiError(result, result));
      admitted.failed(error);
      return error.code;
    } catch (error) {
      return (error as KafkaError).code;
    }
  };
  return { clock, failures, send };
}

describe('of an idempotent producer', () => {
  const gap = 'OUT_OF_ORDER_SEQUENCE_NUMBER';

  it.each([
    ['OUTCOME_UNKNOWN', again],
    ['NO_LEADER', again],
    ['OVERLOADED', 'NOT_ENOUGH_REPLICAS'],
    ['NO_SPACE', 'KAFKA_STORAGE_ERROR'],
    ['LOG_NOT_FOUND', 'UNKNOWN_TOPIC_OR_PARTITION'],
  ] as const)('hides the gap after a batch that was already answered with %s', (code, told) => {
    const { send } = connection();
    send(2 ** 31 - 1, code);
    expect([send(4, 'SEQUENCE_GAP'), send(9, 'UNKNOWN_PRODUCER')]).toEqual([told, told]);
  });

  it('makes a batch depend on the unanswered one before it, but not its retry or a new epoch', () => {
    const { failures } = connection();
    const needsPrevious = (epoch: number, sequence: number) =>
      failures.admit('tea/0', { producerId: 7, epoch, sequence, count: 5 }).needsPrevious;
    const sent = [needsPrevious(0, 0), needsPrevious(0, 5), needsPrevious(0, 0), needsPrevious(1, 5)];
    expect(sent).toEqual([false, true, false, false]);
  });

  it('accepts a producer that has gone on at another node after a failure', () => {
    const { send } = connection();
    send(0, 'NO_LEADER');
    expect(send(900, 'ok')).toBe('ok');
  });

  it('reports a gap that no failure explains, or whose batch comes again', () => {
    const { send } = connection();
    send(0, 'MESSAGE_TOO_LARGE');
    expect(send(5, 'SEQUENCE_GAP')).toBe(gap);
    send(0, 'NO_LEADER');
    expect(send(5, 'SEQUENCE_GAP', { partition: 'tea/1' })).toBe(gap);
    expect([send(5, 'SEQUENCE_GAP'), send(5, 'SEQUENCE_GAP')]).toEqual([again, gap]);
    send(0, 'NO_LEADER');
    expect([send(0, 'ok'), send(5, 'SEQUENCE_GAP')]).toEqual(['ok', gap]);
  });
});

describe('without a sequence', () => {
  it('refuses the later batches of the partition until the client has been told, and has paused', () => {
    const { clock, failures, send } = connection();
    send(undefined, 'NO_LEADER');
    clock.advance(5000);
    expect([send(undefined, 'ok'), send(undefined, 'ok', { partition: 'tea/1' })]).toEqual([again, 'ok']);
    for (let answer = 0; answer < 3; answer += 1) {
      failures.told('tea/0');
      clock.advance(40);
      expect(send(undefined, 'ok')).toBe(again);
    }
    failures.told('tea/0');
    clock.advance(80);
    expect(send(undefined, 'ok')).toBe('ok');
  });

  it('accepts the batches of a client that never pauses after a second', () => {
    const { clock, failures, send } = connection();
    send(undefined, 'NO_SPACE');
    const results = Array.from({ length: 100 }, () => {
      failures.told('tea/0');
      clock.advance(10);
      return send(undefined, 'ok');
    });
    expect(results.indexOf('ok')).toBe(99);
  });

  it('refuses nothing more if the client will not send the batch again', () => {
    const { send } = connection();
    expect(send(undefined, 'MESSAGE_TOO_LARGE')).toBe('MESSAGE_TOO_LARGE');
    expect(send(undefined, 'ok')).toBe('ok');
  });
});
