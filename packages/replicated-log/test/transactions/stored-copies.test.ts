import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { slicesAndDamage } from '@commitlog/log';
import { baseOffsetOf, batches, batchTypes, headerBytes, isBlank, records, typeOf } from '@commitlog/record';
import { describe, expect, test } from 'vitest';
import { openStoredLog } from '../../src/copies/stored-log.js';
import { type ServedLog, StoredCarrier, storedExtent } from '../../src/index.js';
import { Logs } from '../logs.js';
import { Transactional, writePlain } from './transactional.js';

/* What a restore finds in the directory of a stopped member. */

const tea = 'c0ffee00c0ffee00c0ffee00c0ffee00';

/** Changes the entry with a text, which begins at `at` in the file. */
interface Damage {
  readonly text: string;
  readonly change: (file: Buffer, at: number) => void;
}

const flipped = (text: string): Damage => ({ text, change: (file, at) => void file.writeUInt8(file[at]! ^ 1, at) });
/** The text must be the beginning of a marker's body. */
const erased = (text: string): Damage => ({ text, change: (file, at) => void file.fill(0, at - headerBytes, at) });

describe.each(['own', 'carried'])('the stored copy of a log (%s)', (kind) => {
  /** Shows each batch by its offset and value, and a blank as `-`. */
  async function stored(write: (logs: Logs, log: ServedLog) => Promise<void>, damage?: Damage, pageRanges = 100) {
    const logs = await new Logs('stored', {
      pageRanges,
      segmentBytes: 16_384,
      carriesLogs: kind === 'carried',
    }).startAll();
    const at = await logs.leader();
    const log = kind === 'own' ? logs.logs[at]! : logs.logs[at]!.carried(tea);
    await write(logs, log);
    await logs.settle();
    await logs.stop();
    const { files } = logs.disks[at]!;
    const components = { files, clock: logs.clock };
    const salvage = { ids: kind === 'own' ? [] : [tea] };
    const member = { dir: '/member', salvage, isCommitted: ({ id }: { readonly id: string }) => id === 'c' };
    async function* dataBatches(): AsyncGenerator<Buffer> {
      const own = await openStoredLog(member, components);
      for await (const found of slicesAndDamage(own, { first: own.start.index + 1, last: own.tail.index })) {
        if (Buffer.isBuffer(found)) yield* [...batches(found)].filter((batch) => typeOf(batch) === batchTypes.data);
      }
    }
    const read = async () => {
      if (damage !== undefined) {
        const name = (await files.list('/member/log')).find((each) => each.endsWith('.log'));
        const file = await files.open(`/member/log/${name}`, 'write');
        const bytes = Buffer.alloc(await file.size());
        await file.read(bytes, 0);
        assert.ok(bytes.includes(damage.text));
        damage.change(bytes, bytes.indexOf(damage.text));
        file.write([bytes], 0);
        await file.close();
      }
      const carrier = kind === 'own' ? undefined : await StoredCarrier.read(member, components);
      const extent = carrier?.extentOf(tea) ?? (await storedExtent(member, components));
      const found: string[] = [];
      for await (const batch of carrier?.batchesOf(tea) ?? extent.withBlanks?.(dataBatches()) ?? dataBatches()) {
        found.push(`${baseOffsetOf(batch)}:${isBlank(batch) ? '-' : [...records(batch)][0]!.value}`);
      }
      return { ...extent, batches: found.join(' ') };
    };
    return await logs.settled(read());
  }

  test('has only committed records', async () => {
    const write = async (logs: Logs, log: ServedLog): Promise<void> => {
      const [a, c] = [new Transactional(logs, log, 'a'), new Transactional(logs, log, 'c')];
      for (const outcome of ['abort', 'abort', 'abort', 'commit'] as const) await a.run(outcome, `a=${outcome}`);
      await a.begin('a=open');
      await c.begin('c=decided');
    };
    const expected = { batches: '0:- 1:- 2:- 3:commit 4:- 5:decided', openOffsets: [4] };
    expect(await stored(write, undefined, 2)).toMatchObject(expected);
  });

  async function interleaved(logs: Logs, log: ServedLog): Promise<void> {
    const [a, b] = [new Transactional(logs, log, 'a'), new Transactional(logs, log, 'b')];
    await writePlain(logs, log, 'p=first');
    await b.begin('b=committed');
    await a.begin('a=aborted');
    await b.mark('commit');
    await a.mark('abort');
    await b.run('commit', 'b=later');
    await writePlain(logs, log, 'p=last');
  }

  describe.each([flipped, erased])('with damage %#', (damage) => {
    test.each(['{"kind":"begin","id":"a"', '{"kind":"commit","id":"b"', '{"kind":"begin","id":"b"'])(
      'ends at the stable end before %s',
      async (text) => {
        expect(await stored(interleaved, damage(text))).toMatchObject({ batches: '0:first' });
      },
    );
  });

  test('says where a damaged marker has cut it', async () => {
    const expected = { undecidedOffset: 1, nextOffset: 5, isDamaged: true };
    expect(await stored(interleaved, flipped('{"kind":"commit"'))).toMatchObject(expected);
  });

  test('leaves out an open transaction whose only marker is damaged', async () => {
    const write = async (logs: Logs, log: ServedLog): Promise<void> => {
      await new Transactional(logs, log, 'a').begin('a=open');
      await writePlain(logs, log, 'p=last');
    };
    expect(await stored(write, flipped('{"kind":"begin"'))).toMatchObject({ batches: '' });
  });

  test('loses only a damaged data batch', async () => {
    expect(await stored(interleaved, flipped('committed'))).toMatchObject({ batches: '0:first 2:- 3:later 4:last' });
  });

  test('loses only the offsets of a damaged page that the saved state names', async () => {
    const write = async (logs: Logs, log: ServedLog): Promise<void> => {
      const a = new Transactional(logs, log, 'a');
      for (const text of ['p=trimmed', 'p=first']) await writePlain(logs, log, text);
      for (const outcome of ['abort', 'commit'] as const) await a.run(outcome, `a=${outcome}`);
      await logs.settled(log.trim(1));
      for (let round = 0; round < 100; round += 1) await logs.settled(log.mark(a.marker('commit')));
      await logs.pass(500);
    };
    expect(await stored(write, flipped('"page"'), 1)).toMatchObject({
      batches: expect.stringMatching(/1:first 3:commit$/),
    });
  });
});

test('a member may have a snapshot with a page that has not arrived', async () => {
  const logs = await new Logs('stored', { pageRanges: 1 }).startAll();
  const at = await logs.leader();
  const log = logs.logs[at]!;
  const a = new Transactional(logs, log, 'a');
  for (const text of ['p=trimmed', 'p=first']) await writePlain(logs, log, text);
  for (const outcome of ['abort', 'commit'] as const) await a.run(outcome, `a=${outcome}`);
  await logs.settled(log.trim(1));
  await logs.pass(500);
  await logs.stop();
  const components = { files: logs.disks[at]!.files, clock: logs.clock };
  const member = { dir: '/member', salvage: { ids: [] } };
  const read = async () => {
    const own = await openStoredLog(member, components);
    await own.truncateAfter(own.start.index + 1);
    await own.close();
    return await storedExtent(member, components);
  };
  expect(await logs.settled(read())).toMatchObject({ nextOffset: 2, isPartial: true });
});
