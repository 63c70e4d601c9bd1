import type { Member, SavedState, Store } from '@commitlog/membership';
import type { Address } from '@commitlog/runtime';
import { addressText, isIp, parseAddress } from '../address.js';
import { rpcAddressOf } from './roster.js';

/** An address, and the node last seen there. One stored by an earlier release has none. */
interface Contact extends Address {
  readonly node?: unknown;
}

/**
 * Saves which nodes are at which addresses, so that a node finds the others after a restart before
 * gossip has. Host names are saved together with IP addresses: after a restart of the whole cluster
 * all IP addresses may be others, as in Kubernetes, and only the names still lead to the nodes.
 */
export class NamedContacts implements Store {
  readonly #store: Store;
  readonly #members: () => readonly Member[];
  readonly #saved = new Map<unknown, string>();

  constructor(store: Store, members: () => readonly Member[]) {
    this.#store = store;
    this.#members = members;
  }

  /** Where a node was before this one's last restart, as `host:port`. */
  savedAddressOf(node: string): string | undefined {
    return this.#saved.get(node);
  }

  async load(): Promise<SavedState | undefined> {
    const state = await this.#store.load();
    for (const contact of (state?.contacts ?? []) as readonly Contact[]) {
      this.#saved.set(contact.node, addressText(contact));
    }
    return state;
  }

  save(state: SavedState): Promise<void> {
    const members = this.#members();
    const contacts = new Map<string, Contact>();
    for (const { host, port } of state.contacts) contacts.set(addressText({ host, port }), { host, port });
    // A node keeps its loaded address until gossip has seen it.
    for (const [node, text] of this.#saved) {
      const contact = contacts.get(text);
      if (contact !== undefined && !members.some(({ name }) => name === node)) contacts.set(text, { ...contact, node });
    }
    for (const member of members) {
      if (member.name === state.name || member.status === 'left') continue;
      const found = parseAddress(rpcAddressOf(member)) ?? member.address;
      const text = addressText(found);
      if (contacts.has(text) || !isIp(found)) contacts.set(text, { ...found, node: member.name });
    }
    return this.#store.save({ ...state, contacts: [...contacts.values()] });
  }
}
