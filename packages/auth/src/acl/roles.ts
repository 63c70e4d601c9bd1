import { DefaultRoleManager } from 'casbin';
import { externalPatternsOf } from '../principal.js';

/**
 * Role memberships, direct and inherited. Casbin's own manager stops after ten levels, which could
 * lose a denial, and it follows every path between two roles, of which there can be exponentially
 * many.
 */
export class Roles extends DefaultRoleManager {
  /** Direct roles of each name. */
  readonly #direct: Map<string, string[]> = new Map();
  /** All roles of the last subject. A decision asks about one subject, once per rule. */
  #asked: { readonly key: string; readonly has: ReadonlySet<string> } | undefined;

  constructor() {
    super(0);
  }

  override async clear(): Promise<void> {
    this.#direct.clear();
    this.#asked = undefined;
  }

  override async addLink(name: string, role: string, ...domain: string[]): Promise<void> {
    const key = keyOf(name, domain);
    this.#direct.getOrInsert(key, []).push(role);
    this.#asked = undefined;
  }

  override syncedHasLink(name: string, role: string, ...domain: string[]): boolean {
    const key = keyOf(name, domain);
    if (this.#asked?.key !== key) this.#asked = { key, has: this.#allOf(name, domain) };
    return this.#asked.has.has(role);
  }

  #allOf(name: string, domain: readonly string[]): ReadonlySet<string> {
    // A pattern such as `jwt:*` is a role of each subject that it includes.
    const reached = new Set([name, ...externalPatternsOf(name)]);
    // A Set also iterates over the values that are added meanwhile.
    for (const role of reached) for (const further of this.#direct.get(keyOf(role, domain)) ?? []) reached.add(further);
    return reached;
  }
}

/** Names in a policy contain no line feed. */
function keyOf(name: string, domain: readonly string[]): string {
  return [...domain, name].join('\n');
}
