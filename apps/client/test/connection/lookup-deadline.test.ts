import { ApiError } from '@commitlog/api';
import { SeededRandom, SimulatedClock } from '@commitlog/simulation';
import { expect, it } from 'vitest';
import { CallStarts } from '../../src/call-starts.js';
import type { ClientScope } from '../../src/connection/scopes.js';
import { lookUpKey } from '../../src/handles/key-lookup.js';
import { text } from '../../src/public/codec.js';

it('explains a late lookup by its scan, and not by a missing majority', async () => {
  const scope = {
    init: { deadlineMs: 0 },
    components: { clock: new SimulatedClock(), random: new SeededRandom('lookup') },
    connections: { requestStarts: new CallStarts(new SimulatedClock()) },
    logs: { findKey: () => Promise.reject(new ApiError('DEADLINE_EXCEEDED', 'no answer')) },
  };
  const lookup = lookUpKey(scope as unknown as ClientScope, 'customers', 'ada', { codec: text() });
  await expect(lookup).rejects.toThrow('no answer: a lookup scans its log');
});
