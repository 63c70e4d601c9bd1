import { setImmediate } from 'node:timers/promises';
import { RaftError } from '@commitlog/raft';
import { SimulatedClock } from '@commitlog/simulation';
import { expect, test } from 'vitest';
import { CarrierCleaner, type CarrierCleanerComponents } from '../../src/cleaning/carrier-cleaner.js';
import { Housekeeper } from '../../src/index.js';

test('retries each second after a refusal, and counts as failing after 30 in a row', async () => {
  const clock = new SimulatedClock();
  const housekeeper = new Housekeeper({ clock });
  const error = new RaftError('ERR_RAFT_READ_REFUSED', 'overloaded');
  const components: unknown = {
    clock,
    group: { isLeader: true },
    space: { measure: () => Promise.reject(error) },
    jobs: housekeeper.open(60_000),
  };
  const cleaner = new CarrierCleaner({ segmentBytes: 1024 }, components as CarrierCleanerComponents);
  const failuresAfter = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += 1) {
      clock.advance(1000);
      await setImmediate();
    }
    return housekeeper.failures;
  };
  cleaner.erase(1);
  expect(await failuresAfter(29)).toEqual([]);
  expect(await failuresAfter(1)).toMatchObject([{ kind: 'cleaning', error }]);
});
