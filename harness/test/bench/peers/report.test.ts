import { describe, expect, it } from 'vitest';
import { ratiosOf, type SystemResult, summaryOf } from '../../../bench/peers/report.js';

/** The same speed in all cases. */
function result(recordsPerSecond: number, p50Ms: number, peakRssMb = 100): SystemResult {
  const speed = { recordsPerSecond, p50Ms, p99Ms: p50Ms };
  const read = { recordsPerSecond, p50Ms: null, p99Ms: null };
  return { one: speed, inFlight64: speed, inFlight1000: speed, most: speed, read, peakRssMb };
}

describe('summaryOf', () => {
  it('takes the round with the median speed, and the highest memory', () => {
    expect(summaryOf([result(300, 1, 120), result(100, 3, 150), result(200, 2, 110)])).toEqual(result(200, 2, 150));
  });
});

describe('ratiosOf', () => {
  it('divides the figures of Commitlog by those of the others', () => {
    const systems = {
      commitlog: result(1000, 2),
      etcd: result(100, 4),
      natsSync: result(500, 1),
      nats: result(300, 1),
      kafka: result(2000, 8),
    };
    expect(ratiosOf(systems)).toEqual({
      oneP50ToEtcd: 0.5,
      oneP50ToNatsSync: 2,
      inFlight64ToNatsSync: 2,
      inFlight1000ToNatsSync: 2,
      mostToKafka: 0.5,
      readToNats: 3.33,
    });
  });

  it('has no ratio to a system that was not measured', () => {
    const systems = { commitlog: result(1000, 2), etcd: result(100, 4), natsSync: null, nats: null, kafka: null };
    expect(ratiosOf(systems)).toMatchObject({ oneP50ToEtcd: 0.5, oneP50ToNatsSync: null, mostToKafka: null });
  });
});
