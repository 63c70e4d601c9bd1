import { runConformanceTests } from '@durable-streams/server-conformance-tests';
import { afterAll, beforeAll, describe } from 'vitest';
import type { ProcessCluster } from '../cluster/process-cluster.js';
import { launchHttp, urlsOf } from './nodes.js';

const options = { baseUrl: '' };
let cluster: ProcessCluster | undefined;

beforeAll(async () => {
  cluster = await launchHttp();
  options.baseUrl = urlsOf(cluster)[1]!.origin;
});
afterAll(async () => {
  await cluster?.stop();
});

// Many tests wait until a stream expires.
describe.concurrent('three agents', () => {
  runConformanceTests(options);
});
