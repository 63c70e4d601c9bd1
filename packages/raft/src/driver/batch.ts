import type { Effect, EntryFormat, Index, Input, RefusalReason } from '../core/index.js';
import { notTaken, type ProposalOutcome, type Proposals, type Settle } from './proposals.js';
import type { Steps } from './steps.js';

interface Proposal {
  readonly data: Uint8Array;
  readonly settle: Settle;
  /** Null until the proposal has a position in the log. */
  index: Index | null;
}

/** A proposal that was made with others by {@link RaftGroup.proposeAll}. */
export interface PlacedProposal {
  /** Its position in the log of this leader; null if it was refused. */
  readonly index: Index | null;
  readonly outcome: Promise<ProposalOutcome>;
}

/**
 * Collects the proposals of one turn of the event loop into one step of the core, so that they are
 * sent and written together.
 */
export class Batch {
  #waiting: Proposal[] = [];
  /**
   * A proposal of this turn was refused for lack of space. Later ones of this turn are refused too,
   * even after a membership change.
   */
  #refusal: readonly Effect[] | null = null;
  readonly #steps: Steps;
  readonly #placed: Proposals;
  readonly #format: EntryFormat | undefined;

  constructor(steps: Steps, placed: Proposals, format: EntryFormat | undefined) {
    this.#steps = steps;
    this.#placed = placed;
    this.#format = format;
  }

  add(data: Uint8Array): Promise<ProposalOutcome> {
    const { proposal, outcome } = this.#made(data);
    if (proposal !== undefined && this.#waiting.push(proposal) === 1) queueMicrotask(() => this.#endTurn());
    return outcome;
  }

  /**
   * Proposes entries together, after those that were collected in this turn.
   *
   * @throws Error in a callback of this member, whose current step must end first
   */
  addAll(data: readonly Uint8Array[]): readonly PlacedProposal[] {
    if (this.#steps.isStepping) throw new Error('a callback of this member called proposeAll: call it later');
    this.propose();
    const earlierRefusal = this.#refusal;
    const made = data.map((each) => this.#made(each));
    this.#propose(made.map(({ proposal }) => proposal).filter((proposal) => proposal !== undefined));
    // The caller knows which proposals were refused, so later ones of this turn may succeed.
    this.#refusal = earlierRefusal;
    return made.map(({ proposal, outcome }) => ({ index: proposal?.index ?? null, outcome }));
  }

  /** @returns no proposal if the format refuses the data; the outcome rejects then */
  #made(data: Uint8Array): { readonly proposal: Proposal | undefined; readonly outcome: Promise<ProposalOutcome> } {
    let proposal = undefined as Proposal | undefined;
    const outcome = new Promise<ProposalOutcome>((settle) => {
      this.#format?.admit?.(data);
      proposal = { data, settle, index: null };
    });
    return { proposal, outcome };
  }

  /** Proposes the collected entries. */
  propose(): void {
    this.#propose(this.#waiting.splice(0));
  }

  #propose(waiting: readonly Proposal[]): void {
    if (waiting.length === 0) return;
    const ask = (): Input | null => {
      if (this.#refusal === null) return { kind: 'propose', data: waiting.map((proposal) => proposal.data) };
      this.#place(waiting, this.#refusal);
      return null;
    };
    this.#steps.runAsked(ask, (effects) => {
      if (waiting.length > 1 && this.#mayTakeSome(waiting, effects)) this.#proposeOneByOne(waiting, 0);
      else this.#place(waiting, effects);
    });
  }

  #endTurn(): void {
    this.propose();
    this.#refusal = null;
  }

  /** Refuses further proposals. */
  end(): void {
    for (const { settle } of this.#waiting.splice(0)) settle(notTaken);
  }

  /** Whether some of the proposals may be accepted although all together were refused. */
  #mayTakeSome(waiting: readonly Proposal[], effects: readonly Effect[] | null): boolean {
    if (isRefused(effects, 'no-space')) return waiting.some(({ data }) => this.#format?.isEssential?.(data) === true);
    return isOverloaded(effects);
  }

  /**
   * If the proposals exceed the limit together, accepts as many as fit, and none after the first
   * that does not, to keep their order. If the disk is full, accepts the essential ones.
   */
  #proposeOneByOne(waiting: readonly Proposal[], at: number): void {
    const proposal = waiting[at];
    if (proposal === undefined) return;
    // Before inputs that callbacks have added meanwhile, because they must not overtake earlier
    // proposals.
    this.#steps.runNext({ kind: 'propose', data: [proposal.data] }, (effects) => {
      if (isOverloaded(effects)) {
        this.#place(waiting.slice(at), effects);
        return;
      }
      this.#place([proposal], effects);
      this.#proposeOneByOne(waiting, at + 1);
    });
  }

  #place(proposals: readonly Proposal[], effects: readonly Effect[] | null): void {
    if (isOverloaded(effects)) this.#refusal = effects;
    const appended = effects?.find((effect) => effect.kind === 'appended');
    if (appended !== undefined) for (const [at, proposal] of proposals.entries()) proposal.index = appended.first + at;
    const settles = proposals.map((proposal) => proposal.settle);
    this.#placed.place(settles, effects);
  }
}

function isOverloaded(effects: readonly Effect[] | null): boolean {
  return isRefused(effects, 'overloaded');
}

function isRefused(effects: readonly Effect[] | null, reason: RefusalReason): boolean {
  return effects?.some((effect) => effect.kind === 'refused' && effect.reason === reason) ?? false;
}
