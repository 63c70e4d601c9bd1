import { encodeBatch, KeptWriter, stampBatch } from '@commitlog/record';
import { expect, it } from 'vitest';
import { historyOfReplica } from '../src/history-parts.js';

function keptEntry(index: number, baseOffset: number): Buffer {
  const batch = encodeBatch([{ value: Buffer.from('tea') }]);
  stampBatch(batch, { index: 1, term: 1, baseOffset, appendTime: 0 });
  const writer = new KeptWriter({ run: 0 });
  writer.add(batch);
  const entry = writer.finish()!;
  stampBatch(entry, { index, term: 1, baseOffset: 0, appendTime: 0 });
  return entry;
}

it('returns the intact parts by offset, in whichever order steps have stored them', async () => {
  const count = 1000;
  const parts = Array.from({ length: count }, (_, at) => {
    return { index: 1 + ((at * 7) % count), firstOffset: at, nextOffset: at + 1 };
  });
  const intact = parts.filter(({ index }) => index % 100 !== 0);
  const entries = async function* () {
    for (const part of intact.toSorted((one, other) => one.index - other.index))
      yield keptEntry(part.index, part.firstOffset);
  };
  const history = historyOfReplica({ parts, endOffset: count + 5, generation: 1 }, { [Symbol.asyncIterator]: entries });
  const found: number[] = [];
  for await (const { nextOffset } of history.parts) found.push(nextOffset);
  expect(found).toEqual([...intact.map(({ nextOffset }) => nextOffset), count + 5]);
});
