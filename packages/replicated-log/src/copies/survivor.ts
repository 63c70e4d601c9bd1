import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import { type Configuration, type Entry, type EntryType, encodeConfiguration, memberId } from '@commitlog/raft';
import { batchBytesMaxLargest, batches } from '@commitlog/record';
import type { Random } from '@commitlog/runtime';
import { CarriedLogs } from '../carried/carried-logs.js';
import { encodeRegistration } from '../entries/control-batches.js';
import { entryOf } from '../entries/entries.js';
import { ReplicatedLogError } from '../errors.js';
import { isShared } from '../producers/producer.js';
import { randomOpenedId } from '../producers/producer-table.js';
import { decodeState } from '../state/derived-state.js';
import { LogState } from '../state/log-state.js';
import { laterTerms } from '../storage/beginning.js';
import { LogStorage, type LogStorageComponents, type LogStorageSettings } from '../storage/log-storage.js';

/** Where the logs of a Raft group end on one member, with entries that may not be committed. */
export interface SurvivingEnds {
  readonly own: LogPosition;
  /** The logs that share the group, by id. */
  readonly carried: ReadonlyMap<string, LogPosition>;
}

export interface SurvivorSettings extends Omit<LogStorageSettings, 'founders' | 'create'> {
  /** The node that becomes the only voter. */
  readonly node: string;
}

/** The derived state after the last entry on a disk. */
interface FinalState {
  readonly state: LogState;
  readonly carried: CarriedLogs;
}

/** Maximum number of entries in one write. */
const writeEntriesMax = 1024;

/**
 * Makes a closed member the only voter, after its group has lost the quorum for good. All of its
 * entries are kept: the lost members may have acknowledged them. After a crash, call this again.
 *
 * From the first call on, open the member only under a new group id, unless it was the only voter.
 * The other members may have committed other entries at the same indexes.
 *
 * @throws ReplicatedLogError `damaged` if the member lacks entries; errors of `LogStorage.open`
 */
export async function continueAlone(
  { node, ...settings }: SurvivorSettings,
  components: LogStorageComponents & { readonly random: Random },
): Promise<SurvivingEnds> {
  const storage = await LogStorage.open({ ...settings, create: false }, components);
  try {
    await requireWhole(storage);
    const final = await finalState(storage, settings.producersMax);
    const { log, format } = storage;
    const term = log.hardState.term + laterTerms;
    const hardState = { term, vote: null, commit: log.durable.index };
    await storage.write([{ kind: 'persist', hardState, entries: [], repairs: [] }]);
    let { index } = log.durable;
    const place = (type: EntryType, payload: Uint8Array): Entry => {
      index += 1;
      const entry = entryOf(format.place(type, payload, index, term));
      format.appended(entry);
      return entry;
    };
    const { random } = components;
    const entries = renewedProducers(final.state, random).map((batch) => place('data', batch));
    for (const [id, { state }] of final.carried) {
      for (const batch of renewedProducers(state, random)) {
        entries.push(place('data', format.carry({ kind: 'append', log: id, batch })));
      }
    }
    const voters = [memberId(node, storage.storageId)];
    entries.push(place('configuration', encodeConfiguration({ voters, outgoing: [], learners: [] })));
    while (entries.length > 0) {
      await storage.write([{ kind: 'persist', entries: entries.splice(0, writeEntriesMax), repairs: [] }]);
    }
    return { own: log.durable, carried: endsOf(final.carried) };
  } finally {
    await storage.close();
  }
}

/**
 * What {@link continueAlone} would return. Changes nothing.
 *
 * @throws ReplicatedLogError `damaged` if the member lacks entries; LogError
 */
export async function survivingEnds(storage: LogStorage, carriesLogs: boolean): Promise<SurvivingEnds> {
  await requireWhole(storage);
  // No header has the offsets of carried logs.
  const carried = carriesLogs ? endsOf((await finalState(storage)).carried) : new Map();
  return { own: storage.log.durable, carried };
}

/** Where a closed member ends, and with which group. */
export interface ClosedMember {
  readonly ends: SurvivingEnds;
  /** The latest one, which may not be committed; `undefined` if the member has no entry. */
  readonly configuration: Configuration | undefined;
}

/**
 * Like {@link survivingEnds}, for a member that is not open.
 *
 * @throws ReplicatedLogError `damaged` if the member lacks entries; errors of `LogStorage.open`
 */
export async function closedMember(
  settings: Omit<SurvivorSettings, 'node'>,
  components: LogStorageComponents,
): Promise<ClosedMember> {
  const storage = await LogStorage.open({ ...settings, create: false }, components);
  try {
    const { configurations, snapshot } = await storage.load();
    const ends = await survivingEnds(storage, settings.carriesLogs === true);
    return { ends, configuration: (configurations.at(-1) ?? snapshot)?.configuration };
  } finally {
    await storage.close();
  }
}

/** No other member is left from which missing entries could be fetched. */
async function requireWhole(storage: LogStorage): Promise<void> {
  const [unreadable] = storage.unreadable(1);
  if (unreadable !== undefined) throw new ReplicatedLogError('damaged', `its entry ${unreadable} is damaged`);
  // The state would ignore new entries up to that index.
  if (decodeState(storage.state.encode()).derived.index > storage.log.durable.index) {
    throw new ReplicatedLogError('damaged', 'it has received only a part of the log after a snapshot');
  }
  if (storage.state.history?.generation === 0 && (await finalState(storage)).state.history?.generation === 0) {
    throw new ReplicatedLogError('damaged', 'it has received only a part of the restored records');
  }
}

async function finalState({ log, state: applied }: LogStorage, producersMax?: number): Promise<FinalState> {
  const carried = new CarriedLogs({ producersMax });
  const state = new LogState(producersMax, carried);
  state.resume(decodeState(applied.encode()));
  const from = { index: Math.max(state.applied.index, log.start.index) + 1 };
  const throughIndex = log.durable.index;
  if (from.index > throughIndex) return { state, carried };
  for await (const { bytes } of log.slices({ from, throughIndex })) {
    for (const batch of batches(bytes, { isChecked: true, batchBytesMax: batchBytesMaxLargest })) state.apply(batch);
  }
  return { state, carried };
}

function endsOf(carried: CarriedLogs): ReadonlyMap<string, LogPosition> {
  return new Map(Array.from(carried, ([id, { state }]) => [id, state.applied]));
}

/**
 * Registrations that give each shared producer a new id. The lost entries may have raised its
 * epoch. Two programs could then get the same epoch, and a batch of one would be acknowledged as a
 * retry of the other's. The other producers keep their ids, so that their retries are recognised.
 */
function renewedProducers({ producers }: LogState, random: Random): readonly Buffer[] {
  const shared = [...producers].filter(isShared);
  return shared.map((producer) => encodeRegistration({ ...producer, id: randomOpenedId(random), epoch: 0 }));
}
