import { expect, it, vi } from 'vitest';
import { lastLine, type TypedOptions, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const node = oneNode({ 'http.addr': '127.0.0.1:0' });
const run = (args: readonly string[], options: TypedOptions = {}) =>
  typed(args, { environment: { ...node.environment, COMMITLOG_DEADLINE: '60s' }, ...options });
const input = (text: string) => ({ input: [Buffer.from(text)] });
const put = (name: string, headers: Record<string, string> = {}) =>
  fetch(`${node.url()}/streams/${name}`, { method: 'PUT', headers });

it('a newcomer creates a log, uses it, deletes it and brings it back', async () => {
  const missing = await run(['produce', '--log', 'orders'], input('tea\n'));
  expect(missing).toMatchObject({
    status: 4,
    err: 'commitlog: there is no log "orders": create it with `commitlog log create orders`\n',
  });
  expect(await run(['log', 'create', 'orders', '--replicas', '1', '--retention', '30d'])).toMatchObject({
    status: 0,
    out: 'created the log "orders". To append to it: commitlog produce --log orders\n',
  });
  expect((await run(['log', 'describe', 'orders'])).out).toMatch(
    /^ {2}replicas +none until the first append; 1 wanted$/m,
  );
  expect((await run(['produce', '--log', 'orders'], input('tea\n'))).status).toBe(0);
  expect((await run(['consume', '--log', 'orders'])).out).toBe('tea\n');
  expect((await run(['log', 'describe', 'orders'])).out).toMatch(
    /^ {2}replicas +n1; 1 wanted\n {2}in sync +n1\n {2}retention +kept for 30 d$/m,
  );
  expect((await run(['log', 'info', 'orders'])).out).toMatch(/^ {2}records +1, offset 0$/m);
  const { logs } = lastLine((await run(['log', 'list', '--json'])).out) as { logs: { name: string }[] };
  expect(logs.map(({ name }) => name)).toEqual(['default', 'orders']);

  expect(await run(['consume', '--log', 'ordres'])).toMatchObject({
    status: 4,
    err: expect.stringContaining('did you mean "orders"?'),
  });
  expect(await run(['log', 'delete', 'orders'])).toMatchObject({ status: 2, err: expect.stringContaining('--yes') });
  const asked = { isTerminal: true };
  expect(await run(['log', 'delete', 'orders'], { ...input('order\n'), ...asked })).toMatchObject({
    status: 2,
    err: expect.stringContaining('nothing was deleted'),
  });
  expect(await run(['log', 'delete', 'orders'], { ...input('orders\n'), ...asked })).toMatchObject({ status: 0 });
  expect((await run(['log', 'list', 'ord'])).out).toBe('no logs\n');
  expect((await run(['log', 'list', '--deleted'])).out).toContain('orders');
  expect(await run(['log', 'undelete', 'orders'])).toMatchObject({ status: 0, out: 'the log "orders" is back\n' });
  expect((await run(['consume', '--log', 'orders'])).out).toBe('tea\n');
});

it('a change keeps the settings that it does not name', async () => {
  await run(['log', 'create', 'audit', '--replicas', '1', '--retention', '7d', '--max-bytes', '1GB']);
  expect((await run(['log', 'change', 'audit', '--retention', '12h'])).out).toBe(
    'changed the log "audit": 1 replica, kept for 12 h, up to 1 GB\n',
  );
  expect((await run(['log', 'change', 'audit', '--retention', 'unlimited'])).out).toContain('kept up to 1 GB');
  // Creating it again succeeds, unless other settings are asked for.
  expect(await run(['log', 'create', 'audit'])).toMatchObject({ status: 0 });
  expect(await run(['log', 'create', 'audit', '--replicas', '3'])).toMatchObject({ status: 4 });
});

it('concurrent changes of different limits both take effect', async () => {
  await run(['log', 'create', 'raised', '--replicas', '1', '--retention', '7d', '--max-bytes', '1GB']);
  await Promise.all(['--retention=30d', '--max-bytes=2GB'].map((limit) => run(['log', 'change', 'raised', limit])));
  expect((await run(['log', 'describe', 'raised'])).out).toContain('kept for 30 d, up to 2 GB');
});

it('a change without settings says that nothing was changed', async () => {
  await run(['log', 'create', 'same', '--replicas', '1']);
  expect(await run(['log', 'change', 'same'])).toMatchObject({
    status: 0,
    out: 'nothing was changed: give --partitions, --replicas, --retention, --max-bytes, --archive-after, --compact, --min-age, --tombstone-age, --key-placement, --content-type or --ttl\n',
  });
  expect(lastLine((await run(['log', 'change', 'same', '--json'])).out)).toMatchObject({ name: 'same', replicas: 1 });
});

it('prints no control characters of a type', async () => {
  const create = ['log', 'create', 'titled', '--content-type'];
  await run([...create, 'text/plain; a="\x9b"']);
  expect((await run(['log', 'describe', 'titled'])).out).toContain('text/plain; a="\\x9b"');
  expect((await run([...create, 'text/html'])).err).toContain('the type text/plain and');
});

it('a log has the type and the time to live that its creator has chosen', async () => {
  const create = ['log', 'create', 'chat/42', '--replicas', '1', '--content-type', 'application/json'];
  expect(await run([...create, '--ttl', '7d'])).toMatchObject({ status: 0, err: '' });
  const described = (await run(['log', 'describe', 'chat/42'])).out;
  expect(described).toMatch(/^ {2}content type +application\/json\n {2}ttl +7 d without/m);
  expect((await run(['log', 'describe', 'default'])).out).toMatch(
    /^ {2}content type +application\/octet-stream\n {2}ttl +none$/m,
  );
  expect(await run(['produce', '--log', 'chat/42'], input('no JSON\n'))).toMatchObject({
    err: expect.stringContaining('JSON'),
  });
  expect((await run(['produce', '--log', 'chat/42'], input('{"text":"hello"}\n'))).status).toBe(0);
  expect(await run([...create, '--ttl', '7d'])).toMatchObject({ status: 0 });
  expect(await run([...create, '--ttl', '1h'])).toMatchObject({ err: expect.stringContaining('time to live 7 d') });
  expect(await run(['log', 'create', 'x', '--content-type', 'json'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('expected a MIME type'),
  });
  expect(await run(['log', 'create', 'x', '--ttl', '1500ms'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('expected whole seconds'),
  });
});

it.each([
  ['create', '--retention', '6m', 'min for minutes'],
  ['create', '--ttl', '6m', 'min for minutes'],
  ['create', '--archive-after', '6m', 'min for minutes'],
  ['change', '--retention', '604800', 'a unit after the number'],
  ['change', '--max-bytes', '10', 'a unit after the number'],
  ['change', '--min-age', '7', 'a unit after the number'],
  ['change', '--tombstone-age', '1m', 'min for minutes'],
])('log %s refuses %s %s, whose unit is unclear', async (verb, option, value, expected) => {
  const err = expect.stringContaining(`Expected ${expected}`);
  expect(await run(['log', verb, 'unclear', option, value])).toMatchObject({ status: 2, err });
});

it('warns of times without a unit, which many programs count in seconds', async () => {
  for (const [args, about] of [
    [['token', 'create', '--log', 'brief', '--allow', 'consume', '--ttl', '3600'], '--ttl .* about 3\\.6 s'],
    [['cluster', 'status', '--wait', '100'], '--wait .* about 100 ms'],
  ] as const) {
    // A busy machine may not answer within 100 ms, which adds a line.
    const err = expect.stringMatching(`^commitlog: warning: ${about}\\. Write the unit\n`);
    expect(await run(args)).toMatchObject({ err });
  }
});

it('creates a partitioned log, whose number of partitions stays', async () => {
  const create = (partitions: string) =>
    run(['log', 'create', 'sales', '--replicas', '1', '--partitions', partitions, '--json']);
  const { status, out } = await create('2');
  expect([status, lastLine(out)]).toEqual([0, { name: 'sales', partitions: ['sales/0', 'sales/1'] }]);
  expect(await create('3')).toMatchObject({ status: 4, err: expect.stringContaining('"sales" has 2 partitions') });
});

it('refuses settings that no log can have', async () => {
  expect(await run(['log', 'create', 'x', '--replicas', '2'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('1, 3, 5'),
  });
  expect(await run(['log', 'create', 'a//b'])).toMatchObject({ status: 2, err: expect.stringContaining('a//b') });
  expect(await run(['log', 'info', 'a', '--log', 'b'])).toMatchObject({ status: 2 });
});

it('creates a token for HTTP requests', async () => {
  const created = await run(['token', 'create', '--log', 'chat/*', '--allow', 'consume', '--ttl', '1h']);
  expect(created).toMatchObject({ status: 0, out: expect.stringMatching(/^[\w-]+\.[\w-]+\.[\w-]+\n$/) });
  expect(await run(['token', 'create', '--log', 'chat/*', '--allow', 'read'])).toMatchObject({
    status: 2,
    err: expect.stringContaining('Allowed choices are consume, produce, admin'),
  });
});

it('does not offer to bring back a deleted fork', async () => {
  await put('trunk');
  await put('branch', { 'stream-forked-from': '/streams/trunk' });
  expect((await run(['log', 'delete', 'branch', '--yes'])).out).toBe(
    'deleted the log "branch". It was a fork, so it cannot be undeleted\nIts schedule, if it has one, is deleted with it.\n',
  );
});

it('offers to bring back a deleted log only until it expires', async () => {
  const expiry = new Date(Date.now() + 3_600_000).toISOString();
  await put('flash', { 'stream-expires-at': expiry });
  await put('flashback', { 'stream-expires-at': '2999-01-01T00:00:00Z' });
  expect((await run(['log', 'delete', 'flash', '--yes'])).out).toContain(`Until it expires at ${expiry}`);
  expect((await run(['log', 'delete', 'flashback', '--yes'])).out).toContain('Within 24 hours you can bring it back');
});

it('refuses to bring back a stream whose expiry time has passed', async () => {
  await put('past', { 'stream-expires-at': '2020-01-01T00:00:00Z' });
  const deleted = async () => (await run(['log', 'list', '--deleted'])).out;
  await vi.waitFor(async () => expect(await deleted()).toContain('past'), { timeout: 60_000, interval: 100 });
  const { status, err } = await run(['log', 'undelete', 'past']);
  expect(err).toContain('expired at 2020-01-01T00:00:00.000Z');
  expect(status).not.toBe(0);
});

it('a change sets the type and the time to live, and a repetition says that it changes nothing', async () => {
  await run(['log', 'create', 'pinned', '--replicas', '1', '--ttl', '1d']);
  const change = ['log', 'change', 'pinned', '--ttl', 'unlimited', '--content-type', 'application/json'];
  const settings = '1 replica, all are kept, type application/json, no time to live\n';
  expect((await run(change)).out).toBe(`changed the log "pinned": ${settings}`);
  expect((await run(change)).out).toBe(`nothing was changed, because "pinned" has these settings: ${settings}`);
  expect((await run(['log', 'change', 'pinned', '--ttl', '2h'])).out).toContain('time to live 2h');
  await run(['log', 'create', 'halves', '--replicas', '1', '--partitions', '2']);
  await run(['log', 'change', 'halves/1', '--retention', '1h']);
  const lifted = await run(['log', 'change', 'halves', '--retention', 'unlimited', '--json']);
  expect(lastLine(lifted.out)).toMatchObject({ changed: true });
  expect((await run(['log', 'create', 'halves', '--partitions', '2'])).out).toMatch(/^the log "halves" exists already/);
});
