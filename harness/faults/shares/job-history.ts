import { appendFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

export interface Job {
  readonly key: string;
  /** Its position among the jobs of its key, from 0. */
  readonly number: number;
  /** `flaky` fails once, and `poison` becomes a dead letter. */
  readonly kind: 'quick' | 'long' | 'flaky' | 'poison';
}

/** How a call of the handler ends. `failed` includes an aborted `signal`. */
export type JobResult = 'done' | 'failed' | 'given up';

export type JobEvent =
  | { readonly type: 'started' | JobResult; readonly process: string; readonly job: Job }
  /** Of a worker or a node. It precedes the signal, so a few events of the process may follow. */
  | { readonly type: 'killed'; readonly process: string };

/**
 * All processes append to one file. That orders their events without a clock, and a kill loses no
 * event in a buffer.
 */
export function recordEvent(file: string, event: JobEvent): void {
  appendFileSync(file, `\n${JSON.stringify(event)}`);
}

export async function readEvents(file: string): Promise<JobEvent[]> {
  return (await readFile(file, 'utf8')).split('\n').flatMap((line) => {
    try {
      return [JSON.parse(line) as JobEvent];
    } catch {
      // The first line is empty, and a kill can cut a write that crosses a page boundary.
      return [];
    }
  });
}
