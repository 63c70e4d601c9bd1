import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, it, vi } from 'vitest';
import { CarriedIndex } from '../../src/replicas/carried-index.js';
import { Departures, type DeparturesComponents } from '../../src/replicas/departures.js';

it('does not open a removed log, which would keep it in memory', () => {
  const clock = new SimulatedClock();
  const log = {
    member: { isLeader: true },
    carriedSize: vi.fn<() => undefined>(),
    carried: vi.fn<() => object>(() => ({ isFrozen: false, isReleased: false })),
  };
  const components = { log, clock, carried: new CarriedIndex(), random: new SeededRandom('removed') };
  const departures = new Departures({ carrier: 'carrier-1' }, components as unknown as DeparturesComponents);
  departures.check('removed');
  clock.advance(1000);
  departures.stop();
  expect(log.carriedSize).toHaveBeenCalledWith('removed');
  expect(log.carried).not.toHaveBeenCalled();
});
