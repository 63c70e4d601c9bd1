import { ApiError, ApiServer, groupsV1, ServerCredentials } from '@commitlog/api';
import { expect, it, onTestFinished } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';

type Replay = (request: groupsV1.ReplayDeadLettersRequest) => Partial<groupsV1.ReplayDeadLettersResponse>;

/** A server whose group has the logs `orders` and `returns`. @returns its address */
async function serve(replay: Replay): Promise<string> {
  const server = new ApiServer(
    { address: '127.0.0.1:0' },
    { credentials: ServerCredentials.createInsecure(), security: 'insecure', onDefect: console.error },
  );
  const none = () => Promise.reject(new Error('not here'));
  const { methods } = groupsV1.GroupsDefinition;
  const unused = Object.fromEntries(Object.keys(methods).map((name) => [name, none]));
  const logs = ['orders', 'returns'].map((log) => ({ log, deadLetterLog: `${log}.dead` }));
  const nothing = groupsV1.ReplayDeadLettersResponse.fromPartial({ isToSource: true });
  server.serve(groupsV1.GroupsDefinition, {
    ...(unused as Record<keyof typeof methods, typeof none>),
    describeGroup: () => groupsV1.DescribeGroupResponse.fromPartial({ group: { group: 'shop' }, logs }),
    replayDeadLetters: (request) => ({ ...nothing, ...replay(request) }),
  });
  await server.start();
  onTestFinished(() => server.stop(0));
  return `127.0.0.1:${server.port}`;
}

function fail(code: ApiError['code']): never {
  throw new ApiError(code, 'not now');
}

function run(servers: string, options: TypedOptions = {}, deadline = '1min') {
  return typed(
    ['group', 'replay', 'shop', '--json', '--insecure', '--servers', servers, '--deadline', deadline],
    options,
  );
}

it('prints what it has replayed when it is interrupted', async () => {
  const stop = new AbortController();
  const server = await serve(({ after }) => {
    if (after === '') return { replayed: 1n, next: 'id 2' };
    stop.abort();
    return fail('UNAVAILABLE');
  });
  const { status, out } = await run(server, { interruption: stop.signal });
  expect(status).toBe(130);
  expect(JSON.parse(out.split('\n')[0]!)).toMatchObject({ logs: [{ log: 'orders', records: 1 }] });
});

it('says why it waits during an outage, and continues at the same place', async () => {
  let isDown = true;
  const server = await serve(({ after }) => {
    if (after === '') return { replayed: 1n, next: 'id 3' };
    return isDown ? fail('UNAVAILABLE') : { replayed: 2n };
  });
  const onErr = (): void => {
    isDown = false;
  };
  const { status, out, err } = await run(server, { onErr }, '2s');
  expect(err).toContain('commitlog: waiting for the cluster: ');
  expect({ status, ...lastLine(out) }).toMatchObject({ status: 0, records: 6 });
});

it('says what it has replayed and skipped before a failure', async () => {
  const server = await serve(({ log, after }) => {
    if (log === 'orders') return { replayed: 2n, skipped: 3n };
    return after === '' ? { replayed: 1n, next: 'id 2' } : fail('LOG_NOT_FOUND');
  });
  const { status, err } = await run(server);
  expect(status).toBe(4);
  expect(err).toContain('skipped 3 trimmed records of "orders.dead"');
  expect(err).toContain('replayed 2 records to "orders"\ncommitlog: replayed at least 1 record to "returns"');
});
