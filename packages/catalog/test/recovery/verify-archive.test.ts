import { replicasV1 } from '@commitlog/api';
import { expect, it } from 'vitest';
import { type VerifyArchiveComponents, withArchive } from '../../src/recovery/verify-archive.js';

/** An archive of the offsets 10 to 39, in objects of ten, which grows with each request. */
function verify(answerOf: (offset: number, request: number) => object | false) {
  let requests = 0;
  const checkArchive = async ({ readOffset }: { readOffset: number }) => {
    const startOffset = Math.max(readOffset, 10);
    const object = { startOffset, endOffset: startOffset + 10, bytes: 1, damaged: '', message: '' };
    const archived = { startOffset: 10, endOffset: 30 + 10 * ++requests };
    return { missing: [], problem: '', archived, object, ...answerOf(startOffset, requests) };
  };
  return withArchive(replicasV1.VerifiedLog.fromPartial({ nodes: ['n1'] }), { logId: 'id', readsArchive: true }, {
    inspectorOf: () => ({ checkArchive }),
    async onObject() {},
    clock: { after: (_: number, run: () => void) => ({ cancel: clearImmediate.bind(null, setImmediate(run)) }) },
    signal: new AbortController().signal,
  } as unknown as VerifyArchiveComponents);
}

it('reads up to the first end of the archive, also after a short outage', async () => {
  const verified = await verify((_, request) => request === 2 && { problem: 'denied' });
  expect(verified).toMatchObject({ omissions: [], archive: { intactRecords: 30n, unreadRecords: 0n } });
});

it('reports an outage as unread records, and not as damage', async () => {
  expect(await verify((offset) => offset === 30 && { problem: 'denied' })).toMatchObject({
    omissions: [{ startOffset: 30n, reason: expect.stringContaining('denied') }],
    archive: { intactRecords: 20n, unreadRecords: 10n, damaged: [] },
  });
});

it('reports an answer without the archived offsets', async () => {
  const { omissions } = await verify(() => ({ archived: undefined, object: undefined }));
  expect(omissions).toMatchObject([{ reason: expect.stringContaining('what is archived') }]);
});
