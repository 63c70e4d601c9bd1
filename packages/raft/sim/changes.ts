import {
  type Configuration,
  decodeConfiguration,
  type Effect,
  type Entry,
  type Index,
  type PlacedConfiguration,
} from '../src/core/index.js';
import { quorumsMeet } from './quorums.js';
import { check } from './violation.js';
import type { Witnessed } from './witnessed.js';

/** Invariant 10: changes of members, as they are appended, committed and contained in snapshots. */
export class Changes {
  /** All committed configurations, in log order. */
  readonly #committed: PlacedConfiguration[] = [];

  committed({ index, data }: Entry): void {
    this.#committed.push({ index, configuration: decodeConfiguration(data) });
  }

  /** @param isCommitted whether this entry of this term was committed */
  appended(
    node: Witnessed,
    { index, configuration }: { readonly index: Index; readonly configuration: Configuration },
    isCommitted: (index: Index, term: number) => boolean,
  ): void {
    const core = node.core!;
    const before = core.configurationAt(index - 1);
    if (before.index === 0 || index <= core.status.firstIndex) return;
    const beforeTerm = core.termAt(before.index);
    const isDecided = beforeTerm === undefined || isCommitted(before.index, beforeTerm);
    check(
      '10 one change at a time',
      isDecided,
      `${node.member} holds the changes ${before.index} and ${index}, uncommitted`,
    );
    const isMeeting = quorumsMeet(before.configuration, configuration);
    check(
      '10 quorums intersect',
      isMeeting,
      `${node.member}: configurations ${before.index} and ${index} need not meet`,
    );
  }

  /**
   * Until an entry of its own term is committed, a leader may not know of a change that was
   * committed elsewhere.
   */
  proposed(node: Witnessed, effects: readonly Effect[]): void {
    const core = node.core!;
    if (!effects.some((effect) => effect.kind === 'appended')) return;
    const isReady = core.termAt(core.commitIndex) === core.term;
    check(
      '10 one change at a time',
      isReady,
      `${node.member} changes members before it committed in term ${core.term}`,
    );
  }

  /**
   * A member's configuration at a committed index, from its log or a snapshot, must be the one that
   * was committed there.
   */
  placed(node: Witnessed, at: Index, { index, configuration }: PlacedConfiguration): void {
    const known = this.#committed.findLast((each) => each.index <= at);
    if (known === undefined) return;
    const isSame = known.index === index && isSameConfiguration(known.configuration, configuration);
    check(
      '10 committed configurations',
      isSame,
      `${node.member} takes ${index} for the configuration at ${at}, which is that of ${known.index}`,
    );
  }
}

/** Runs after each step, where `isDeepStrictEqual` would take a seventh of a simulation's time. */
function isSameConfiguration(one: Configuration, other: Configuration): boolean {
  const isSame = (list: keyof Configuration): boolean =>
    one[list].length === other[list].length && one[list].every((member, at) => member === other[list][at]);
  return isSame('voters') && isSame('outgoing') && isSame('learners');
}
