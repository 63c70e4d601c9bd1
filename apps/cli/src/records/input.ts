import { unlessAborted } from '../pause.js';
import { unreadable } from '../small-file.js';
import type { Input, World } from '../world.js';

/**
 * Opens what `--file` names: a file, a pipe, or `-` for standard input.
 *
 * @throws CommandError `unreadable-file`
 */
export async function inputOf(path: string, world: Pick<World, 'in' | 'openInput'>): Promise<Input> {
  try {
    return withReadErrors(await world.openInput(path), path);
  } catch (error) {
    throw unreadable(error, path);
  }
}

/** The same input, whose chunks throw CommandError `unreadable-file` if reading fails. */
export function withReadErrors(input: Input, name: string): Input {
  return {
    isTerminal: input.isTerminal,
    chunks: () => readable(input.chunks(), name),
    preview: () => {
      const previewed = input.preview?.();
      return previewed && readable(previewed, name);
    },
  };
}

/** @throws CommandError `unreadable-file` */
async function* readable(chunks: AsyncIterable<Uint8Array>, path: string): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    throw unreadable(error, path);
  }
}

/** The same chunks, until the signal is aborted, even while no chunk arrives. */
export async function* until<T>(source: AsyncIterable<T>, signal: AbortSignal): AsyncGenerator<T> {
  const iterator = source[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await unlessAborted(iterator.next(), signal);
      if (next === undefined || next.done || signal.aborted) return;
      yield next.value;
    }
  } finally {
    // Not awaited: the source may be waiting for input that never comes.
    void iterator.return?.().catch(() => {});
  }
}
