import { type Log, origin } from '@commitlog/log';
import { expect, test } from 'vitest';
import { encodeState, stateFrom, unfinishedIndex } from '../../src/state/derived-state.js';
import { isStateSaved } from '../../src/storage/saved-state.js';

test('does not take the placeholder of an unfinished move for saved state', async () => {
  const log = { checkpoints: [] } as unknown as Log;
  const isSaved = (index: number) =>
    isStateSaved(log, encodeState({ ...stateFrom(origin), derived: { ...origin, index } }), { start: 5, committed: 9 });
  expect([await isSaved(9), await isSaved(unfinishedIndex)]).toEqual([true, false]);
});
