import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runConformanceTests } from '@durable-streams/server-conformance-tests';
import { afterAll, beforeAll, describe } from 'vitest';
import { HttpNodes } from './nodes.js';

const options = { baseUrl: '' };
let dir: string | undefined;
let nodes: HttpNodes | undefined;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'commitlog-http-'));
  nodes = await HttpNodes.start(dir);
  options.baseUrl = nodes.urls[1]!.origin;
});
afterAll(async () => {
  await nodes?.stop();
  if (dir !== undefined) await rm(dir, { recursive: true, force: true });
});

// Many tests wait until a stream expires.
describe.concurrent('three agents', () => {
  runConformanceTests(options);
});
