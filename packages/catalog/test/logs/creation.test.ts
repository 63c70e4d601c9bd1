import { beforeEach, describe, expect, it } from 'vitest';
import { SystemCatalog } from '../../src/catalog.js';
import { putLog } from '../../src/records/catalog-records.js';
import type { Cancellation, CatalogLog, LogStream } from '../../src/records/catalog-types.js';
import { TestSystem } from './test-system.js';

const contentType = 'text/plain';
const longType = `text/plain; a=${'b'.repeat(15_000)}`;
let system: TestSystem;
let source: CatalogLog;

const forkOf = ({ id }: CatalogLog) => ({ source: id, offset: 0, asked: { offset: 0, subOffset: 0 } });
const open = async (name: string, stream: LogStream, options?: Cancellation) =>
  (await system.result(system.catalog.openStream(name, stream, options))).entry.log;

beforeEach(async () => {
  system = await TestSystem.open('creation');
  source = await open('source', { contentType });
});

describe.each<[string, typeof open]>([
  ['a log', (name, stream, options) => system.result(system.catalog.create(name, {}, stream, options))],
  ['a stream', open],
  ['a stream with content', (name, stream, options) => open(name, { ...stream, hasContent: true }, options)],
  ['a fork', (name, stream, options) => open(name, { ...stream, fork: forkOf(source) }, options)],
])('the creation of %s', (_kind, create) => {
  it.each([
    ['a long type', 'chat', { contentType: longType }],
    ['a type without a subtype', 'chat', { contentType: 'text' }],
    ['a control character', 'chat', { contentType: 'text/plain; a=\u001b' }],
    ['a character that no header can have', 'chat', { contentType: 'text/plain; a="€"' }],
    ['an inexact time to live', 'chat', { contentType, ttlSeconds: 2 ** 53 }],
    ['an invalid name', 'a b', { contentType }],
  ])('refuses %s', async (_what, name, stream) => {
    await expect(create(name, stream)).rejects.toMatchObject({ code: 'invalid' });
  });

  it.each(['text/plain\t;\ta="b\tc"', 'text/plain; a="\xe2\x82\xac"', "x%'*/`|~"])(
    'takes the type %j',
    async (type) => {
      expect((await create('chat', { contentType: type })).stream?.contentType).toBe(type);
    },
  );

  it('writes nothing after its caller has given up', async () => {
    await expect(create('chat', { contentType }, { signal: AbortSignal.abort() })).rejects.toThrow('aborted');
    expect(await system.result(system.catalog.find('chat', { isCurrent: true }))).toBeUndefined();
  });

  it('takes the name of a fork that has just expired', async () => {
    const old = await open('chat', { contentType, fork: forkOf(source), expiresAtMs: system.clock.wallMs() });
    const log = await create('chat', { contentType });
    expect(log.id).not.toBe(old.id);
    expect((await system.result(system.catalog.find('chat')))?.log).toEqual(log);
  });
});

it('does not fork a log that has expired', async () => {
  const old = await open('old', { contentType, expiresAtMs: system.clock.wallMs() });
  await expect(open('chat', { contentType, fork: forkOf(old) })).rejects.toMatchObject({ code: 'not-found' });
});

it('forks a log whose type an earlier release has stored without a check', async () => {
  const stream = { contentType: longType };
  await system.result(system.store.transact({ do: [putLog({ ...source, stream })] }));
  expect(await open('chat', { ...stream, fork: forkOf(source) })).toMatchObject({ stream });
});

it('reserves the name "default" in a catalog without that log', async () => {
  const { store, clock, random } = system;
  const catalog = new SystemCatalog({ store, clock, random, nodes: () => system.nodes });
  await expect(catalog.create('default', {})).rejects.toMatchObject({ code: 'default-log' });
  expect(await catalog.find('default')).toBeUndefined();
});
