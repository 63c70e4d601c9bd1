import type { groupsV1 } from '@commitlog/api/client';
import { Backoff, type Timer } from '@commitlog/runtime';
import { CommitlogError } from '../../errors.js';
import { limitErrorTexts } from '../progress/log-status.js';
import { type CallRoom, mostCrowdedFirst } from '../progress/progress-saves.js';
import type { GroupWorld } from '../world.js';

/** Interval between calls until the cluster has named one, in ms. */
const everyMsDefault = 1000;
/** Maximum number of members in a call. */
const membersMax = 1000;
/** Size of the progress in a call: half of the largest message. */
const progressBytesMax = 4 * 1024 * 1024;
/**
 * Size of the progress in a call that could also wait. One attempt changes the progress of a log,
 * and all nodes then store all its lanes again.
 */
const routineBytesMax = 256 * 1024;
/** Time limit of a call, in ms. A lease of 3 s leaves time for another call. */
const timeoutMs = 1000;
/** The same for a cluster that needs so long to answer that members would lose their logs. */
const slowTimeoutMs = 3000;
/** Further time for each log in a call, in ms, up to that limit. Both sides work on every log. */
const perLogMs = 0.2;

/** What a call says for one member, and what happens with its answer. */
export interface SyncedMember {
  /** The highest `LogWork.crowdedReports` of its logs. Default: 0. */
  readonly crowdedReports?: number;
  request(room: CallRoom): groupsV1.GroupMember;
  /** @param sentMs when the request was sent: the lease begins then */
  answered(state: groupsV1.MemberState, sentMs: number): void;
  /** The call failed. The next one says the same again. */
  unanswered(error: CommitlogError): void;
}

type SyncWorld = Pick<GroupWorld, 'clock' | 'random' | 'sync' | 'rest' | 'onNotice'>;

/** Sends the state of all members of a client together, again and again. */
export class GroupSyncs {
  readonly #world: SyncWorld;
  readonly #members = new Set<SyncedMember>();
  readonly #backoff: Backoff;
  #timer: Timer | undefined;
  #isCalling = false;
  /** Number of calls without an answer in time, since the last one that was answered quickly. */
  #lateCalls = 0;
  /** Whether something has changed that the running call does not say. */
  #isDue = false;

  constructor(world: SyncWorld) {
    this.#world = world;
    this.#backoff = new Backoff(world.random);
    world.onNotice?.(() => this.soon());
  }

  add(member: SyncedMember): void {
    this.#members.add(member);
    this.soon();
  }

  remove(member: SyncedMember): void {
    this.#members.delete(member);
    if (this.#members.size === 0) this.#timer?.cancel();
  }

  /** Makes no further calls, although members may have handlers that still run. */
  close(): void {
    this.#members.clear();
    this.soon();
  }

  /** Sends the next call now, or as soon as the running one has ended. */
  soon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    // Members that join or release logs in the same turn share a call.
    if (!this.#isCalling) queueMicrotask(() => this.#start());
  }

  #start(): void {
    if (this.#isCalling) return;
    this.#isDue = false;
    this.#timer?.cancel();
    if (this.#members.size === 0) {
      this.#world.rest?.();
      return;
    }
    this.#isCalling = true;
    void this.#call().then((delayMs) => {
      this.#isCalling = false;
      if (this.#isDue || this.#members.size === 0) this.#start();
      else this.#timer = this.#world.clock.after(delayMs, () => this.#start());
    });
  }

  /** Never rejects. Returns the delay before the next call, in ms. */
  async #call(): Promise<number> {
    const { clock } = this.#world;
    const members = mostCrowdedFirst(this.#members, (member) => member);
    const sentMs = clock.monotonicMs();
    let limitMs = this.#lateCalls > 1 ? slowTimeoutMs : timeoutMs;
    try {
      const room = { bytes: progressBytesMax, routineBytes: routineBytesMax };
      const requests = members.map((member) => member.request(room));
      limitErrorTexts(requests);
      const logs = requests.reduce((sum, { held }) => sum + held.length, 0);
      limitMs = Math.min(slowTimeoutMs, limitMs + Math.floor(logs * perLogMs));
      const calls: Promise<groupsV1.SyncResponse>[] = [];
      for (let at = 0; at < requests.length; at += membersMax) {
        calls.push(this.#world.sync({ members: requests.slice(at, at + membersMax) }, limitMs));
      }
      const states = (await Promise.all(calls)).flatMap((response) => response.members);
      if (states.length !== members.length) {
        throw new CommitlogError('INTERNAL', `the server answered for ${states.length} of ${members.length} members`);
      }
      for (const [at, member] of members.entries()) member.answered(states[at]!, sentMs);
      this.#backoff.reset();
      if (clock.monotonicMs() - sentMs < timeoutMs / 2) this.#lateCalls = 0;
      const everyMs = Math.min(...states.map(({ syncEveryMs }) => syncEveryMs || everyMsDefault));
      return Math.max(0, sentMs + everyMs - clock.monotonicMs());
    } catch (error) {
      if (clock.monotonicMs() - sentMs >= limitMs) this.#lateCalls += 1;
      for (const member of members) member.unanswered(error as CommitlogError);
      // Releases and new members are part of the next call in any case.
      this.#isDue = false;
      return this.#backoff.nextMs();
    }
  }
}
