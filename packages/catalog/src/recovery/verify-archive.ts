import { ApiError, type replicasV1 } from '@commitlog/api';
import type { inspectionV1 } from '@commitlog/api/peer';
import { type Clock, sleep } from '@commitlog/runtime';
import type { Inspector } from './inspection.js';

export interface VerifyArchiveSettings {
  readonly logId: string;
  /** Whether the objects are downloaded. Otherwise, the bucket's listing must have them. */
  readonly readsArchive: boolean;
}

export interface VerifyArchiveComponents {
  readonly inspectorOf: (node: string) => Pick<Inspector, 'checkArchive'>;
  /** Awaited after each object that was read. */
  readonly onObject: (bytes: number) => Promise<void>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

interface Findings extends Pick<replicasV1.VerifiedLog, 'archive' | 'missingObjects'> {
  /** Why the check is incomplete, or empty. */
  readonly problem: string;
  /** Where it has ended then. */
  readonly offset: number;
}

type Ask = (readOffset?: number) => Promise<inspectionV1.CheckArchiveResponse>;

const damagedMax = 100;
/** A check can take hours, so an election or a short outage must not end it. */
const retries = { attempts: 3, delayMs: 2000 } as const;

/** Adds what one replica finds out about a log's objects to the comparison of its replicas. */
export async function withArchive(
  compared: replicasV1.VerifiedLog,
  { logId, readsArchive }: VerifyArchiveSettings,
  components: VerifyArchiveComponents,
): Promise<replicasV1.VerifiedLog> {
  const { inspectorOf, signal } = components;
  const { nodes, omissions } = compared;
  const node = nodes.find((each) => !omissions.some((omission) => omission.node === each));
  // The comparison has already reported why no replica answers.
  if (node === undefined) return compared;
  const ask: Ask = (readOffset) =>
    inspectorOf(node)
      .checkArchive({ logId, readOffset }, { signal })
      .catch((error: unknown) => {
        if (signal.aborted || !(error instanceof ApiError)) throw error;
        return { missing: [], problem: error.message };
      });
  const { problem, offset, ...found } = readsArchive ? await readObjects(ask, components) : await listObjects(ask);
  const unchecked = { node, startOffset: BigInt(offset), reason: `the archive could not be checked: ${problem}` };
  return { ...compared, ...found, omissions: problem === '' ? omissions : [...omissions, unchecked] };
}

async function listObjects(ask: Ask): Promise<Findings> {
  const { missing, problem, archived } = await ask();
  const unreadRecords = BigInt(archived === undefined ? 0 : archived.endOffset - archived.startOffset);
  return {
    problem,
    offset: 0,
    missingObjects: missing.length === 0 ? undefined : { names: missing },
    archive: unreadRecords === 0n ? undefined : { intactRecords: 0n, unreadRecords, damaged: [] },
  };
}

/** Ends where the archive ended at first, because uploads may be faster than the check. */
async function readObjects(ask: Ask, components: VerifyArchiveComponents): Promise<Findings> {
  const damaged: replicasV1.DamagedObject[] = [];
  let [offset, intactRecords] = [0, 0];
  let end: number | undefined;
  const findings = (problem: string): Findings => {
    const unreadRecords = BigInt(Math.max(0, (end ?? 0) - offset));
    return { problem, offset, archive: { intactRecords: BigInt(intactRecords), unreadRecords, damaged } };
  };
  while (end === undefined || offset < end) {
    if (damaged.length === damagedMax) return findings(`it has at least ${damagedMax} damaged objects`);
    const { problem, archived, object } = await withRetries(() => ask(offset), components);
    end ??= archived?.endOffset;
    offset = Math.max(offset, archived?.startOffset ?? 0);
    if (problem !== '') return findings(problem);
    if (archived === undefined) return findings('the node did not say what is archived');
    if (object === undefined) break;
    const { startOffset, endOffset, bytes, damaged: url, message } = object;
    if (url === '') intactRecords += endOffset - startOffset;
    else damaged.push({ startOffset: BigInt(startOffset), endOffset: BigInt(endOffset), url, message });
    offset = endOffset;
    await components.onObject(bytes);
  }
  return findings('');
}

async function withRetries(
  ask: Ask,
  { clock, signal }: VerifyArchiveComponents,
): Promise<inspectionV1.CheckArchiveResponse> {
  for (let attempt = 1; ; attempt += 1) {
    const answer = await ask();
    if (answer.problem === '' || attempt === retries.attempts) return answer;
    await sleep(retries.delayMs, clock, signal);
    signal.throwIfAborted();
  }
}
