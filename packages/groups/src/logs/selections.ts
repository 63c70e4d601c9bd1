import type { Principal } from '@commitlog/api';
import { formerSourceOf, subjectOf } from '@commitlog/auth/server';
import type { Selection } from '../state/member.js';
import type { GroupAccess } from './group-access.js';
import type { IndexedLog, LogIndex } from './log-index.js';
import { matcherOf, type Wish } from './patterns.js';

interface Selected extends Selection {
  readonly logs: Set<string>;
  version: number;
  readonly matches: (log: IndexedLog) => boolean;
  isUsed: boolean;
}

export interface SelectionsComponents {
  readonly index: Pick<LogIndex, 'get' | 'all'>;
  readonly access: Pick<GroupAccess, 'has' | 'isDenied'>;
}

/** The logs that members read and may consume. Members with the same wish share a selection. */
export class Selections {
  readonly #with: SelectionsComponents;
  readonly #selected: Map<string, Selected> = new Map();

  constructor(components: SelectionsComponents) {
    this.#with = components;
  }

  of(wish: Wish, principal: Principal): Selection {
    const key = JSON.stringify([subjectOf(principal), wish.matchesDeadLetters, [...wish.patterns].sort()]);
    let selected = this.#selected.get(key);
    if (selected === undefined) {
      const isWanted = matcherOf(wish);
      const matches = (log: IndexedLog): boolean => isWanted(log) && mayConsume(principal, log, this.#with);
      const logs = [...this.#with.index.all()].filter(matches).map(({ id }) => id);
      selected = { logs: new Set(logs), version: 1, matches, isUsed: true };
      this.#selected.set(key, selected);
    }
    selected.isUsed = true;
    return selected;
  }

  /** A log was created, changed or deleted. @returns whether a selection has changed */
  changed(id: string): boolean {
    const log = this.#with.index.get(id);
    let hasChanged = false;
    for (const selected of this.#selected.values()) {
      const isMatch = log !== undefined && selected.matches(log);
      if (isMatch === selected.logs.has(id)) continue;
      if (isMatch) selected.logs.add(id);
      else selected.logs.delete(id);
      selected.version += 1;
      hasChanged = true;
    }
    return hasChanged;
  }

  /** The access policy has changed. */
  clear(): void {
    this.#selected.clear();
  }

  /** Forgets the selections that were not used since the last call. */
  sweep(): void {
    for (const [key, selected] of this.#selected) {
      if (!selected.isUsed) this.#selected.delete(key);
      selected.isUsed = false;
    }
  }
}

/** What decides whether a subject may consume a log. */
export interface ConsumeRules {
  /** Finds the source of a dead-letter log. */
  readonly index: { get(id: string): { readonly name: string } | undefined };
  readonly access: SelectionsComponents['access'];
}

export function mayConsume(
  principal: Principal,
  { name, deadLettersOf }: Pick<IndexedLog, 'name' | 'deadLettersOf'>,
  { access, index }: ConsumeRules,
): boolean {
  if (!access.has(principal, ['consume'], name)) return false;
  return (
    deadLettersOf === undefined || !access.isDenied(principal, index.get(deadLettersOf)?.name ?? formerSourceOf(name))
  );
}
