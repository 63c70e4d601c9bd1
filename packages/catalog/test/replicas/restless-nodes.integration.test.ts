import { test } from 'vitest';
import { runRestlessNodes } from './restless-nodes.js';

test.each(['4', '11'])('logs keep their records and replicas while nodes come, go and fail: seed %s', async (seed) => {
  await runRestlessNodes(seed);
});
