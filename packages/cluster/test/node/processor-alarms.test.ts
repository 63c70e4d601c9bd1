import { expect, it } from 'vitest';
import { processorAlarms } from '../../src/node/processor-alarms.js';

it('warns once due work waits for half of the time', () => {
  expect(processorAlarms(0.49)).toEqual([]);
  expect(processorAlarms(0.874)).toEqual([
    { kind: 'processor-shortage', message: expect.stringMatching(/short of processor time.* 87 %/), isWarning: true },
  ]);
});
