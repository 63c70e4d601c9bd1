import type { Buffer } from 'node:buffer';
import type { LogPosition } from '@commitlog/log';
import type { Index, MemberId, ProposalOutcome, RaftGroup } from '@commitlog/raft';
import { termOf } from '@commitlog/record';
import type { Clock } from '@commitlog/runtime';
import { encodeCommand, encodeCommands } from './command-batch.js';
import { invalid, KvError, notLeader, refusedFor } from './errors.js';
import { type EssentialUsage, essentialBytesLeft } from './essential-budget.js';
import type { Answer, Command } from './state/command.js';
import type { KvState } from './state/kv-state.js';
import { answerBytesOf } from './state/session-table.js';

export interface WriteLimits {
  /** Maximum size of the state in bytes. The leader's value applies to all members. */
  readonly stateBytesMax: number;
  /** Maximum size of an entry in bytes. */
  readonly batchBytesMax: number;
  /** Maximum size of the writes that wait or are in flight. More are refused. */
  readonly pendingBytesMax: number;
  /** After this time a write without an answer fails. */
  readonly writeTimeoutMs: number;
  /** Prefixes of the keys that can be changed on full disks. */
  readonly essentialPrefixes: readonly string[];
  /** Prefixes of the keys whose change begins a series of such writes. */
  readonly seriesPrefixes: readonly string[];
}

interface WriteComponents {
  readonly group: RaftGroup;
  readonly clock: Clock;
  readonly state: () => KvState;
  readonly essentialUsage: () => EssentialUsage;
}

/** The answer to each kind of command, if it was not refused. */
export interface Results {
  readonly transact: Extract<Answer, { readonly kind: 'done' }>;
  readonly 'open-session': Extract<Answer, { readonly kind: 'created' }>;
  readonly 'grant-lease': Extract<Answer, { readonly kind: 'created' }>;
  readonly 'end-lease': Extract<Answer, { readonly kind: 'ended' }>;
}

interface Call {
  readonly command: Buffer;
  readonly isEssential: boolean;
  readonly beginsSeries: boolean;
  /** Size of the answer that a session will keep; 0 without a session. */
  readonly answerBytes: number;
  readonly startedMs: number;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: KvError) => void;
}

/** An entry that was proposed, until its callers have their answers. */
interface Flight {
  readonly index: Index;
  readonly term: number;
  readonly calls: readonly Call[];
}

/** Writes that arrive while this many entries are in flight wait for each other. */
const flightsMax = 4;
/** Up to this size, waiting writes share an entry. */
const gatherBytesMax = 512 * 1024;
/** Cost of a command in an entry, in addition to its bytes; also that of the entry itself. */
const feeBytes = 128;
/**
 * The answers of sessions may exceed `stateBytesMax` by this much. One session keeps at most about
 * 48 MiB, so it cannot block the others.
 */
const excessBytesMax = 64 * 2 ** 20;

/** Proposes commands on the leader, many in one entry, and returns their answers. */
export class Writes {
  readonly #limits: WriteLimits;
  readonly #with: WriteComponents;
  #waiting: Call[] = [];
  #flights: Flight[] = [];
  #pendingBytes = 0;
  #pendingAnswerBytes = 0;
  #isScheduled = false;
  #end: KvError | undefined;

  constructor(limits: WriteLimits, components: WriteComponents) {
    this.#limits = limits;
    this.#with = components;
  }

  /** @throws KvError if nothing was written, or it is unknown */
  submit<Kind extends keyof Results>(
    command: Extract<Command<Uint8Array>, { readonly kind: Kind }>,
  ): Promise<Results[Kind]> {
    return new Promise<Answer>((resolve, reject) => {
      const { group, clock } = this.#with;
      if (this.#end !== undefined) throw this.#end;
      if (!group.isLeader) throw notLeader(group.leader);
      // Do not encode a write that cannot fit.
      this.#requireRoom(valueBytes(command));
      const encoded = encodeCommand(command);
      this.#requireRoom(encoded.length + feeBytes);
      const answerBytes = this.#requireAnswerRoom(command);
      const isEssential = isEssentialCommand(command, this.#limits.essentialPrefixes);
      const beginsSeries = !isEssential && isEssentialCommand(command, this.#limits.seriesPrefixes);
      this.#waiting.push({
        command: encoded,
        isEssential: isEssential || beginsSeries,
        beginsSeries,
        answerBytes,
        startedMs: clock.monotonicMs(),
        resolve,
        reject,
      });
      this.#pendingBytes += encoded.length + feeBytes;
      this.#pendingAnswerBytes += answerBytes;
      this.#schedule();
    }) as Promise<Results[Kind]>;
  }

  /** Called for each applied entry. */
  answered({ index, term }: LogPosition, answers: readonly Answer[]): void {
    const flight = this.#flights.find((each) => each.index === index && each.term === term);
    if (flight === undefined) return;
    this.#finish(flight);
    for (const [at, { resolve, reject }] of flight.calls.entries()) {
      const answer = answers[at]!;
      if (answer.kind === 'refused') reject(refusedFor(answer.reason));
      else resolve(answer);
    }
  }

  /** A snapshot has replaced the entries up to this index, with their answers. */
  restored(upTo: Index): void {
    for (const flight of this.#flights.filter(({ index }) => index <= upTo)) {
      this.#fail(flight, unknown('a snapshot has replaced the entry'));
    }
  }

  /** This member does not lead any more. Its successor may still commit writes in flight. */
  deposed(leader: MemberId | null): void {
    this.#refuseWaiting(notLeader(leader));
  }

  /** Ends writes that have waited too long. */
  tick(nowMs: number): void {
    const sinceMs = nowMs - this.#limits.writeTimeoutMs;
    const isLate = ({ startedMs }: Call): boolean => startedMs < sinceMs;
    // Calls are in the order of their time.
    for (const flight of this.#flights.filter(({ calls }) => isLate(calls[0]!))) {
      this.#fail(flight, unknown('no quorum has confirmed it in time'));
    }
    if (this.#waiting.length > 0 && isLate(this.#waiting[0]!)) {
      this.#refuseWaiting(unavailable('earlier writes wait for a quorum'));
    }
  }

  /** Refuses further writes. Those in flight may take effect. */
  end(error: KvError): void {
    if (this.#end !== undefined) return;
    this.#end = error;
    this.#refuseWaiting(error);
    for (const flight of [...this.#flights]) this.#fail(flight, unknown('this member has ended'));
  }

  #requireRoom(bytes: number): void {
    const { batchBytesMax, pendingBytesMax } = this.#limits;
    if (bytes + feeBytes > batchBytesMax)
      throw invalid(`the write has ${bytes} bytes, and at most ${batchBytesMax - feeBytes} fit into an entry`);
    if (this.#pendingBytes > 0 && this.#pendingBytes + bytes > pendingBytesMax)
      throw unavailable(`${this.#pendingBytes} bytes of writes are waiting`);
  }

  /**
   * The state keeps every answer, also a refusal, so only the leader can limit them. The error is
   * not `full`, which is a final answer: another copy of this write may still take effect.
   *
   * @returns the size of the answer that the command's session will keep
   */
  #requireAnswerRoom(command: Command<Uint8Array>): number {
    if (command.kind !== 'transact' || command.request === undefined) return 0;
    const { bytes: stateBytes, sessions } = this.#with.state();
    const bytes = answerBytesOf(command.transaction);
    // Keys exceed the limit too after it was lowered. They do not count here.
    const excessBytes = Math.min(sessions.bytes, Math.max(0, stateBytes - this.#limits.stateBytesMax));
    if (excessBytes + this.#pendingAnswerBytes + bytes <= excessBytesMax) return bytes;
    if (!sessions.mayGrow(command.request, bytes)) return bytes;
    // Expired sessions are removed only when a command is applied. The next refusal tries again.
    if (this.#pendingBytes === 0) this.submit({ kind: 'transact', transaction: {} }).catch(() => {});
    throw unavailable(
      'the answers that sessions keep have reached their limit: acknowledge them with a write whose firstOpen is its sequence, delete keys without a session, or wait until unused sessions expire',
    );
  }

  /** In a microtask: the writes of this turn share an entry, and no step of Raft is running. */
  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0 || this.#flights.length >= flightsMax) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      const isEssential = this.#waiting.some((call) => call.isEssential) && this.#with.group.status.isStorageRefusing;
      if (isEssential) this.#keepEssential();
      while (this.#waiting.length > 0 && this.#flights.length < flightsMax) this.#propose(this.#next(), isEssential);
    });
  }

  /** Refuses the waiting writes that a full disk does not accept. */
  #keepEssential(): void {
    const usage = this.#with.essentialUsage();
    // The last ones first, so that the oldest get the space.
    for (const call of this.#waiting.splice(0).reverse()) {
      if (call.isEssential && this.#pendingBytes <= essentialBytesLeft(usage, call.beginsSeries)) {
        this.#waiting.unshift(call);
        continue;
      }
      this.#release([call]);
      call.reject(call.isEssential ? noReserve() : noSpace());
    }
  }

  /** Takes the writes for the next entry. */
  #next(): readonly Call[] {
    const bytesMax = Math.min(gatherBytesMax, this.#limits.batchBytesMax);
    let count = 0;
    for (let bytes = feeBytes; count < this.#waiting.length; count += 1) {
      bytes += this.#waiting[count]!.command.length + feeBytes;
      if (bytes > bytesMax && count > 0) break;
    }
    return this.#waiting.splice(0, count);
  }

  #propose(calls: readonly Call[], isEssential: boolean): void {
    const commands = calls.map(({ command }) => command);
    const batch = encodeCommands(commands, this.#limits, isEssential);
    const [placed] = this.#with.group.proposeAll([batch]);
    const { index, outcome } = placed!;
    const flight = { index: index ?? 0, term: index === null ? 0 : termOf(batch), calls };
    this.#flights.push(flight);
    outcome.then(
      (found) => {
        if (found.kind !== 'committed') this.#fail(flight, this.#errorOf(found));
      },
      (error: unknown) => this.#fail(flight, new KvError('failed', 'the entry was refused', { cause: error })),
    );
  }

  #fail(flight: Flight, error: KvError): void {
    if (!this.#finish(flight)) return;
    for (const { reject } of flight.calls) reject(error);
  }

  /** @returns false if it was finished before */
  #finish(flight: Flight): boolean {
    const at = this.#flights.indexOf(flight);
    if (at < 0) return false;
    this.#flights.splice(at, 1);
    this.#release(flight.calls);
    this.#schedule();
    return true;
  }

  #refuseWaiting(error: KvError): void {
    const waiting = this.#waiting.splice(0);
    this.#release(waiting);
    for (const { reject } of waiting) reject(error);
  }

  #release(calls: readonly Call[]): void {
    for (const { command, answerBytes } of calls) {
      this.#pendingBytes -= command.length + feeBytes;
      this.#pendingAnswerBytes -= answerBytes;
    }
  }

  #errorOf(outcome: Exclude<ProposalOutcome, { kind: 'committed' }>): KvError {
    if (outcome.kind === 'unknown') return unknown(outcome.reason);
    switch (outcome.reason) {
      case 'not-leader':
        return notLeader(outcome.leader);
      case 'transferring':
        return notLeader(null);
      case 'stopped':
        return this.#end ?? unavailable('this member was stopped');
      case 'no-space':
        return noSpace();
      case 'overwritten':
        return unavailable('another leader has replaced the entry');
      case 'overloaded':
        return unavailable('too many writes wait for a quorum');
      default:
        return unavailable(outcome.reason);
    }
  }
}

/** Size of the values that a command writes. */
function valueBytes(command: Command<Uint8Array>): number {
  if (command.kind !== 'transact') return 0;
  const { do: operations = [], else: others = [] } = command.transaction;
  let bytes = 0;
  for (const operation of operations) if (operation.kind === 'put') bytes += operation.value.length;
  for (const operation of others) if (operation.kind === 'put') bytes += operation.value.length;
  return bytes;
}

function isEssentialCommand(command: Command<Uint8Array>, prefixes: readonly string[]): boolean {
  if (prefixes.length === 0) return false;
  if (command.kind !== 'transact') return command.kind === 'open-session';
  return (command.transaction.do ?? []).some(
    (each) => (each.kind === 'put' || each.kind === 'delete') && prefixes.some((prefix) => each.key.startsWith(prefix)),
  );
}

function noSpace(): KvError {
  return unavailable('the disk of the leader, or those of a quorum, are full: free some space');
}

function noReserve(): KvError {
  return unavailable(
    'the disks are full, and too little of their reserve is usable: trim a log, remove other files, or enlarge the disks',
  );
}

function unavailable(reason: string): KvError {
  return new KvError('unavailable', `nothing was written, because ${reason}. Try again`);
}

function unknown(reason: string): KvError {
  const message = `it is unknown whether this was written: ${reason}. Repeat the write with its RequestId`;
  return new KvError('unknown', message);
}
