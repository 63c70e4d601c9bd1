import { describe, expect, onTestFinished, test, vi } from 'vitest';
import {
  type DataSlice,
  encodeRequest,
  type OutcomeOfOverdue,
  type ReadOptions,
  type ReplicatedLog,
  type ReplicatedLogSettings,
  randomSdkId,
  type ServedLog,
} from '../../src/index.js';
import { textOf } from '../compaction/keyed-logs.js';
import { Logs } from '../logs.js';
import { served, Transactional, writePlain } from './transactional.js';

describe.each([
  ['a log with its own group', (group: ReplicatedLog): ServedLog => group],
  ['a carried log', (group: ReplicatedLog): ServedLog => group.carried('tea')],
])('%s', (_what, logOf) => {
  async function started(settings: Partial<ReplicatedLogSettings> = {}, outcomeOf?: OutcomeOfOverdue) {
    const logs = new Logs('transactions', settings);
    logs.outcomeOfOverdue = outcomeOf;
    onTestFinished(() => logs.stop());
    const log = logOf(await (await logs.startAll()).leading());
    const [a, b] = [new Transactional(logs, log, 'a'), new Transactional(logs, log, 'b')];
    const plain = (text: string, options = {}) => writePlain(logs, log, text, options);
    const read = (options?: Partial<ReadOptions>) => served(logs, log, options);
    /** Starts a read, and collects its slices. */
    const watch = (options: ReadOptions) => {
      const seen = { slices: [] as DataSlice[], hasEnded: false };
      const run = async (): Promise<void> => {
        for await (const slice of log.read(options)) seen.slices.push(slice);
        seen.hasEnded = true;
      };
      // A read that follows the log ends with its member.
      run().catch(() => {});
      return seen;
    };
    const jump = (ms: number): void => {
      const [wallMs, monotonicMs] = [logs.clock.wallMs(), logs.clock.monotonicMs()];
      vi.spyOn(logs.clock, 'wallMs').mockImplementation(() => wallMs + ms + logs.clock.monotonicMs() - monotonicMs);
    };
    return { logs, log, a, b, plain, read, watch, jump };
  }

  test('stops readers at an open transaction, and hides an aborted one', async () => {
    const { logs, log, a, b, plain, read } = await started();
    await plain('p=1');
    await b.begin();
    await a.begin('a=1');
    await b.write('b=1');
    await plain('p=2');
    await a.write('a=2 a=3');
    expect(log.openTransactions).toMatchObject([
      { id: 'a', firstOffset: 1 },
      { id: 'b', firstOffset: 2 },
    ]);
    await b.mark('commit');
    expect([await read(), log.stableEndOffset, log.endOffset]).toEqual(['0:p=1', 1, 6]);
    expect(await read({ from: { last: 1 } })).toBe('0:p=1');
    expect(await read({ uncommitted: true })).toBe('0:p=1 1:a=1 2:b=1 3:p=2 4:a=2 5:a=3');
    await a.mark('abort');
    await a.run('commit', 'a=4');
    await logs.settle();
    for (const member of logs.logs) expect(await served(logs, logOf(member!))).toBe('0:p=1 2:b=1 3:p=2 6:a=4');
    expect(await read({ from: { offset: 5 } })).toBe('6:a=4');
  });

  test("shows only Kafka's uncommitted records to a Kafka reader, also from pages", async () => {
    const { logs, log, a, plain, read } = await started({ pageRanges: 2 });
    const sdk = new Transactional(logs, log, randomSdkId({ uint32: () => 7 }));
    for (const at of [1, 2, 3]) {
      await a.run('abort', `a=${at}`);
      await sdk.run('abort', `s=${at}`);
    }
    await a.begin('a=4');
    await sdk.begin('s=4');
    await plain('p=1');
    expect(await read({ uncommitted: 'kafka' })).toBe('0:a=1 2:a=2 4:a=3 6:a=4');
    expect(log.blockerOf('kafka')).toMatchObject({ firstOffset: 7 });
    await sdk.mark('commit');
    expect(await read({ uncommitted: 'kafka' })).toBe('0:a=1 2:a=2 4:a=3 6:a=4 7:s=4 8:p=1');
  });

  test('counts the last records, and not the offsets of aborted ones', async () => {
    const { a, plain, read } = await started();
    await plain('p=1 p=2');
    await a.run('abort', 'a=1 a=2');
    await a.run('commit', 'a=3');
    await a.run('abort', ...Array.from({ length: 20 }, (_, at) => `b=${at}`));
    const all = ['0:p=1', '1:p=2', '4:a=3'];
    for (const last of [0, 1, 2, 3, 4, 99]) {
      expect(await read({ from: { last } })).toBe(all.slice(Math.max(0, 3 - last)).join(' '));
    }
    expect(await read({ from: { last: 1 }, uncommitted: true })).toBe('24:b=19');
  });

  test.each<[string, ReadOptions, number]>([
    ['a linearizable read', { from: 'start', linearizable: true }, 3],
    ['the read of an offset after the stable end', { from: { offset: 2 }, tellsBeginning: true }, 3],
  ])('%s waits for the transaction', async (_, options, confirmedEnd) => {
    const { logs, a, b, plain, watch } = await started();
    await plain('p=1');
    await a.begin('a=1');
    await plain('p=2');
    const seen = watch(options);
    await logs.pass(200);
    expect(seen).toMatchObject({ slices: [{ confirmedEnd }], hasEnded: false });
    await b.begin('b=1');
    await a.mark('abort');
    await logs.until('the read ends', () => seen.hasEnded);
    expect(seen.slices.at(-1)).toMatchObject({ nextOffset: 3 });
  });

  test('a reader from the end gets the records that are committed later', async () => {
    const { logs, a, plain, watch } = await started();
    await plain('p=1');
    await a.begin('a=1');
    const seen = watch({ from: 'end', follow: true });
    await logs.pass(100);
    expect(seen.slices).toEqual([]);
    await a.mark('commit');
    await logs.until('it gets the record', () => seen.slices.length > 0);
    expect(seen.slices).toMatchObject([{ firstOffset: 1, nextOffset: 2 }]);
  });

  test('refuses a batch outside its transaction, but answers a retry', async () => {
    const { a, read } = await started();
    const fenced = { code: 'fenced' };
    await expect(a.write('a=0')).rejects.toMatchObject(fenced);
    await a.begin('a=1');
    await expect(a.write('a=0', { subject: 'mallory' })).rejects.toMatchObject(fenced);
    await expect(a.write('a=0', { isTransactional: false })).rejects.toMatchObject(fenced);
    Object.assign(a, { epoch: 1, sequence: 0 });
    await expect(a.write('a=0')).rejects.toMatchObject(fenced);
    a.epoch = 0;
    await a.mark('commit');
    expect(await a.write('a=1')).toBe(0);
    await expect(a.write('a=0')).rejects.toMatchObject(fenced);
    expect(await read({ uncommitted: true })).toBe('0:a=1');
  });

  test('refuses a batch that follows the abort of its transaction in the same proposal', async () => {
    const { logs, log, a, read } = await started();
    await a.begin('a=1');
    const sent = Promise.allSettled([log.mark(a.marker('abort')), a.send('a=2')]);
    expect(await logs.settled(sent)).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'overloaded' } }]);
    expect(await read()).toBe('');
  });

  test('ignores outdated markers, and lets a higher number abort an older transaction', async () => {
    const { log, a, read } = await started();
    await a.run('commit', 'a=1');
    await a.mark('abort');
    await a.mark('begin');
    expect(log.openTransactions).toEqual([]);
    await a.begin('a=2');
    await a.mark('begin');
    await a.mark('commit', 1);
    expect(log.stableEndOffset).toBe(1);
    await a.begin('a=3');
    await a.mark('commit', 4);
    await a.mark('begin', 4);
    expect([await read(), log.openTransactions]).toEqual(['0:a=1', []]);
  });

  test('accepts the offset after the last record that is not aborted as the expected one', async () => {
    const { a, plain } = await started();
    const mismatch = { code: 'offset-mismatch' };
    await a.run('commit', 'a=1');
    await a.begin('a=2 a=3');
    await expect(plain('p=0', { expectedOffset: 1 })).rejects.toMatchObject(mismatch);
    await a.mark('abort');
    await expect(plain('p=0', { expectedOffset: 0 })).rejects.toMatchObject(mismatch);
    const rivals = await Promise.allSettled([1, 1].map((expectedOffset) => plain('p=1', { expectedOffset })));
    expect(rivals).toMatchObject([{ value: 3 }, { reason: mismatch }]);
    await expect(plain('p=0', { expectedOffset: 1 })).rejects.toMatchObject(mismatch);
  });

  test('a closed log ends its transactions, and only then tells readers of the closing', async () => {
    const { logs, log, a, b, watch } = await started();
    await a.begin('a=1');
    await logs.settled(log.appendRequest(encodeRequest({ close: true })));
    await expect(b.begin()).rejects.toMatchObject({ code: 'log-closed' });
    const seen = watch({ from: 'start', follow: true, tellsClosing: true });
    await logs.pass(100);
    expect(seen.slices).toEqual([]);
    await a.mark('commit');
    await logs.until('it gets the record', () => seen.slices.length > 0);
    expect(seen.slices).toMatchObject([{ nextOffset: 1, isClosed: true }]);
  });

  test('trims and retention stop at the stable end', async () => {
    const policy = { ageMsMax: 1 };
    const { logs, log, a, plain, read } = await started({
      retention: { checkMs: 50, ...policy },
      carriedRetention: () => policy,
    });
    await plain('p=1');
    await a.begin('a=1');
    await logs.until('retention has run', () => log.firstOffset > 0);
    await logs.pass(500);
    await expect(logs.settled(log.trim(2))).rejects.toMatchObject({ message: expect.stringContaining('"a" is open') });
    expect(await read({ uncommitted: true })).toBe('1:a=1');
    await a.mark('abort');
    await logs.until('the rest is removed', () => log.firstOffset === 2);
  });

  test('reads aborted ranges from pages, also on a member that has got a snapshot', async () => {
    const { logs, log, a, b, plain } = await started({ pageRanges: 3 });
    const behind = logs.logs.findIndex((member) => !member!.member.isLeader);
    await logs.cutPower(behind);
    await plain(`p=${'.'.repeat(9000)}`);
    await b.begin('b=1');
    for (let at = 0; at < 8; at += 1) await a.run(at === 4 ? 'commit' : 'abort', `a=${at}`);
    await b.write('b=2');
    await b.mark('abort');
    await logs.settled(log.trim(3));
    await logs.pass(500);
    await logs.start(behind);
    await logs.settle();
    for (const member of logs.logs) {
      expect(await served(logs, logOf(member!))).toBe('6:a=4');
      expect(await served(logs, logOf(member!), { maxBytes: 1 })).toBe('6:a=4');
    }
  });

  test('a read that a trim overtakes never returns an aborted record', async () => {
    const { logs, log, a, plain } = await started();
    await plain('p=1');
    await a.run('abort', 'a=1');
    const records = log.records({ from: 'start', maxBytes: 1 });
    await logs.settled(records.next());
    await logs.settled(log.trim(2));
    await expect(logs.settled(records.next())).rejects.toMatchObject({ code: 'out-of-range' });
  });

  test('keeps open and aborted transactions through a power cut of all members', async () => {
    const { logs, a, b } = await started();
    await a.run('abort', `a=${'.'.repeat(9000)}`);
    await b.begin(`b=${'.'.repeat(9000)}`, 'b=2');
    for (const at of [0, 1, 2]) await logs.cutPower(at);
    const log = logOf(await (await logs.startAll()).leading());
    await logs.settled(log.confirm());
    expect([await logs.settled(textOf(log)), log.stableEndOffset]).toEqual(['', 1]);
    await logs.settled(log.mark(b.marker('commit')));
    expect(await served(logs, log)).toMatch(/^1:b=\.+ 2:b=2$/);
  });

  test.each([
    ['abort', ''],
    ['commit', '0:a=1'],
  ] as const)('ends an overdue transaction only if its outcome is final: %s', async (outcome, records) => {
    const outcomeOf = vi.fn<OutcomeOfOverdue>(async ({ id }) => (id === 'a' ? outcome : undefined));
    const { logs, log, a, b, read, jump } = await started({ retention: { checkMs: 50 } }, outcomeOf);
    await a.begin('a=1');
    await b.begin('b=1');
    jump(50_000);
    await logs.pass(500);
    expect(outcomeOf).not.toHaveBeenCalled();
    jump(20_000);
    await logs.until('one has ended', () => log.stableEndOffset === 1);
    await logs.pass(500);
    expect(await read()).toBe(records);
    expect(log.openTransactions).toMatchObject([{ id: 'b' }]);
  });

  test('forgets the number of an idle producer, but not its aborted records', async () => {
    const { logs, log, a, read, jump } = await started({
      retention: { checkMs: 50 },
      producerExpiry: { graceMs: 100 },
    });
    await a.run('abort', 'a=1');
    jump(25 * 3_600_000);
    await logs.pass(1000);
    await a.mark('begin');
    expect([await read(), log.openTransactions.length]).toEqual(['', 1]);
  });

  test.each([{ kind: 'end' }, { number: 0 }, { producerId: 7 }, { epoch: -1 }, { id: 7 }])(
    'refuses a marker with %o',
    async (wrong) => {
      const { log, a } = await started();
      await expect(log.mark({ ...a.marker('begin'), ...wrong } as never)).rejects.toMatchObject({ code: 'invalid' });
    },
  );
});
