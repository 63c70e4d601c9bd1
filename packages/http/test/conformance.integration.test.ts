import { runConformanceTests } from '@durable-streams/server-conformance-tests';
import { afterAll, beforeAll, describe } from 'vitest';
import { openGateway } from './open-gateway.js';

const options = { baseUrl: '', longPollTimeoutMs: 500 };
let stop: (() => Promise<void>) | undefined;

beforeAll(async () => {
  const settings = { longPollMs: options.longPollTimeoutMs };
  const { url, gateway } = await openGateway(settings, { isTrustedOrigin: () => true });
  options.baseUrl = url;
  stop = () => gateway.stop();
});
afterAll(async () => await stop?.());

describe('the Durable Streams protocol', () => {
  runConformanceTests(options);
});
