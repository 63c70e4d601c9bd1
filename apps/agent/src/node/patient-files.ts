import { type Clock, type Files, hasErrorCode, sleep } from '@commitlog/runtime';

/** How long a call waits for a free file descriptor, in ms, and how often it tries again. */
const patienceMs = 10_000;
const againMs = 50;

/**
 * Waits for up to 10 seconds while the process has no free file descriptors, instead of failing.
 * They are free again when connections end or files are closed. Without this, a replica would end
 * that opens its files for a write, or to read what another member lacks. Raft treats it as a slow
 * disk meanwhile.
 */
export function patientFiles(files: Files, clock: Clock): Files {
  const patiently = async <T>(run: () => Promise<T>): Promise<T> => {
    const endMs = clock.monotonicMs() + patienceMs;
    for (;;) {
      try {
        return await run();
      } catch (error) {
        if (!hasErrorCode(error, 'EMFILE', 'ENFILE') || clock.monotonicMs() >= endMs) throw error;
      }
      await sleep(againMs, clock);
    }
  };
  return {
    ...files,
    open: (path, mode, permissions) => patiently(() => files.open(path, mode, permissions)),
    // Before it syncs a directory, it opens it.
    syncDirectory: (directory) => patiently(() => files.syncDirectory(directory)),
  };
}
