import { closeSync, openSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { type SyncCall, startSyncThread } from '../../src/node/sync-thread.js';

function runInThread(call: SyncCall): Promise<Error | null> {
  return new Promise((resolve, reject) => {
    const thread = startSyncThread({ ready: () => thread.run(call), synced: resolve, failed: reject });
    onTestFinished(() => thread.stop());
  });
}

// Windows refuses to sync a file that is open only for reading.
test.skipIf(process.platform === 'win32').each(['fsync', 'fdatasync'] as const)(
  'calls %s with a descriptor of the main thread',
  async (name) => {
    const descriptor = openSync(import.meta.filename, 'r');
    onTestFinished(() => closeSync(descriptor));
    expect(await runInThread({ name, descriptor })).toBeNull();
  },
);

test('reports the error of the system call with its code', async () => {
  const error = await runInThread({ name: 'fdatasync', descriptor: 2 ** 30 });
  expect(error).toBeInstanceOf(Error);
  expect(error).toMatchObject({ code: 'EBADF', syscall: 'fdatasync', message: expect.stringContaining('EBADF') });
});
