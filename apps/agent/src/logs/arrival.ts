import { type LogStorageComponents, type MoveSettings, moveLog, type ReplicatedLog } from '@commitlog/replicated-log';
import { Wakeup } from '../cluster/wakeup.js';

export interface ArrivalInit extends Omit<MoveSettings, 'source'> {
  /** The id of the log. */
  readonly id: string;
}

export interface ArrivalComponents extends LogStorageComponents {
  /** The replica of the log's carrier on this node. */
  readonly carrier: ReplicatedLog;
  /** Returns the free space on the disk, in bytes. */
  readonly freeBytes: () => Promise<number>;
  readonly signal: AbortSignal;
}

/** The other founders wait this long for the carrier's leader, and then begin again. */
const frozenMsMax = 5000;
const checkEveryMs = 5;
/** Space that a new replica needs besides its records. */
const roomBytes = 2 * 1024 * 1024;

/**
 * Creates the directory of a founder from the log's batches in its carrier. The founder on the
 * carrier's leader freezes the log, once it has read most of them.
 *
 * @throws an error if that is not possible now. The directory may be incomplete
 */
export async function copyFromCarrier({ id, ...settings }: ArrivalInit, components: ArrivalComponents): Promise<void> {
  const { carrier, freeBytes, clock, signal } = components;
  const log = carrier.carried(id);
  // A log that cannot move should not be frozen.
  const neededBytes = (carrier.carriedSize(id)?.bytes ?? 0) + roomBytes;
  if ((await freeBytes()) < neededBytes) throw new Error(`the log needs ${neededBytes} free bytes to move`);
  const prepared = await log.prepareMove(signal);
  const wakeup = new Wakeup({ clock });
  for (const endMs = clock.monotonicMs() + frozenMsMax; !log.isFrozen; await wakeup.next(checkEveryMs, signal)) {
    signal.throwIfAborted();
    if (clock.monotonicMs() >= endMs) throw new Error('the leader of the shared group has not frozen the log');
    // The next turn tries again, or another leader does.
    if (carrier.member.isLeader && !log.isMoving) log.freeze().catch(() => {});
  }
  await moveLog({ ...settings, source: prepared.frozen() }, components);
}
