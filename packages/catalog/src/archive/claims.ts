/*
 * A cluster that is started from copied disks has the ids of the original, and so its objects.
 * Nothing on a disk tells a copy from a restart. So each cluster regularly stores a claim with a
 * new random name, and deletes nothing while it sees a claim that it has not made. An
 * original that is stopped makes no claims, so a cluster with new addresses stores one in its
 * place.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Bucket, BucketError, listAll, urlOf } from '@commitlog/bucket';
import type { SystemStore } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster';
import type { Clock, Random } from '@commitlog/runtime';
import * as z from 'zod';
import { ownCopy, textOf } from '../records/catalog-records.js';
import type { Holds } from './holds.js';
import { hasObject } from './marked-bucket.js';
import { addressesOf, type ClusterNode, hasMoved, type NodeAddresses } from './node-addresses.js';

export interface ClaimsRecord {
  /** The names of this cluster's last claims, the newest last. */
  readonly tokens: readonly string[];
  /** Whether the round of the newest token is complete. */
  readonly isStored: boolean;
  /** Number of complete rounds. */
  readonly round: number;
  /** The last round that has seen a foreign claim, or 0. */
  readonly cleanSince: number;
  /** The address of a foreign claim, if the last round has seen any. */
  readonly foreign?: string | undefined;
  /** Absent or outdated in a record stored by an earlier release. */
  readonly addresses?: NodeAddresses | undefined;
}

interface StoredClaims {
  readonly record: ClaimsRecord;
  readonly revision: number;
}

export interface ClaimsInit {
  readonly clusterId: string;
  /** Tells a person who reads a claim which node has made it. */
  readonly node: string;
}

export interface ClaimsComponents {
  readonly store: SystemStore;
  readonly holds: Pick<Holds, 'areReleased'>;
  /** The members of the cluster, as far as this node knows them. */
  readonly nodes: () => readonly ClusterNode[];
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Number of rounds without a foreign claim after which garbage may be deleted. */
const cleanRounds = 12;
/** A PUT that takes effect many rounds late must not look foreign. */
const tokensMax = 64;
/** Another cluster's listing has several pages, and could miss a single claim that is replaced. */
const keptClaims = 2;
const key = 'archive/claims';
/** No cluster remembers this token, so its claim is foreign to all of them, in every release. */
const movedToken = 'new-addresses';

const claimsRecord: z.ZodType<ClaimsRecord> = z.looseObject({
  tokens: z.array(z.string()),
  isStored: z.boolean(),
  round: z.number(),
  cleanSince: z.number(),
  foreign: z.string().optional(),
  addresses: z.record(z.string(), z.string()).optional(),
});

const firstRecord: ClaimsRecord = { tokens: [], isStored: true, round: 0, cleanSince: 0 };

/** The entry of the system store for a new archive. Write it after the marker. */
export function firstClaims(): { readonly key: string; readonly value: Uint8Array } {
  return { key, value: encode(firstRecord) };
}

/** Whether the claim with this address says only that a cluster has started with new addresses. */
export function isClaimOfMove(url: string): boolean {
  return url.endsWith(`/${movedToken}`);
}

/** The claims of one cluster. Several nodes may work at once: each write expects what was read. */
export class Claims {
  readonly #init: ClaimsInit;
  readonly #with: ClaimsComponents;

  constructor(init: ClaimsInit, components: ClaimsComponents) {
    this.#init = init;
    this.#with = components;
  }

  /** Creates the record, unless it exists. */
  async begin(): Promise<void> {
    await this.#write(this.#withAddresses(firstRecord), 0);
  }

  /** `undefined` if the cluster has never had an archive. */
  async read({ isCurrent }: { readonly isCurrent: boolean }): Promise<StoredClaims | undefined> {
    const { store, signal } = this.#with;
    const found = await store.get(key, isCurrent ? { signal } : { ...ownCopy, signal });
    return found && { record: claimsRecord.parse(JSON.parse(textOf(found.value))), revision: found.modRevision };
  }

  /** Call this after finding garbage, and pass the result to {@link mayDelete}. */
  async round(): Promise<number> {
    return (await this.read({ isCurrent: true }))?.record.round ?? 0;
  }

  /** Whether neither another cluster nor a node with a hold can need the garbage of that round. */
  async mayDelete(notedRound: number): Promise<boolean> {
    // Each log with garbage asks often, and this node's copy is enough to refuse.
    for (const isCurrent of [false, true]) {
      const { round, cleanSince } = (await this.read({ isCurrent }))?.record ?? firstRecord;
      if (round - Math.max(notedRound, cleanSince) < cleanRounds) return false;
      if (!(await this.#with.holds.areReleased({ isCurrent }))) return false;
    }
    return true;
  }

  /**
   * Stores the addresses of the nodes, unless all voters have new ones: see {@link renew}.
   *
   * @returns whether this node's address is stored, or need not be
   */
  async noteAddresses({ isCurrent }: { readonly isCurrent: boolean }): Promise<boolean> {
    const stored = await this.read({ isCurrent });
    if (stored === undefined) return true;
    if (hasMoved(stored.record.addresses, this.#with.nodes())) return false;
    const record = this.#withAddresses(stored.record);
    const isSame = isDeepStrictEqual(record.addresses, stored.record.addresses);
    if (!isSame && (await this.#write(record, stored.revision)) === undefined) return false;
    return record.addresses?.[this.#init.node] !== undefined;
  }

  /**
   * An operator says that no other cluster needs the archive. If one still runs, its next claim
   * stops the deletions again.
   *
   * @returns the number of foreign claims that were deleted
   * @throws BucketError
   */
  async takeOver(bucket: Bucket): Promise<number> {
    const { signal } = this.#with;
    for (let deleted = 0; ;) {
      const stored = await this.read({ isCurrent: true });
      if (stored === undefined) return deleted;
      const { foreign } = await this.#list(stored.record, bucket);
      for (const claim of foreign) await bucket.delete(claim, { signal });
      deleted += foreign.length;
      const record = { ...this.#withAddresses(stored.record), foreign: undefined };
      if ((await this.#write(record, stored.revision)) !== undefined) return deleted;
    }
  }

  /** Completes the round after `lastRound`, unless another node does. @throws BucketError */
  async renew(lastRound: number, bucket: Bucket): Promise<void> {
    const { clock, signal } = this.#with;
    const nodes = this.#with.nodes();
    // A node that is about to stop knows no addresses, which must not look like a move.
    if (!nodes.some(({ isVoter, address }) => isVoter && address !== undefined)) return;
    const stored = await this.#withOpenToken(lastRound, bucket);
    if (stored === undefined) return;
    const { record, revision } = stored;
    const own = record.tokens.map((token) => this.#keyOf(token));
    const about = encode({ node: this.#init.node, time: new Date(clock.wallMs()).toISOString() });
    const made = [own.at(-1)!, ...(hasMoved(record.addresses, nodes) ? [this.#keyOf(movedToken)] : [])];
    for (const claim of made) await bucket.put(claim, about, { signal });
    const listed = await this.#list(record, bucket);
    const absent = made.find((claim) => !listed.own.includes(claim) && !listed.foreign.includes(claim));
    if (absent !== undefined) {
      throw new BucketError('temporary', urlOf(bucket, absent), 'a listing lacks this object, which was just stored');
    }
    // The claim of a cluster that has run says more than that of a move.
    const found = listed.foreign.findLast((claim) => !isClaimOfMove(claim)) ?? listed.foreign[0];
    const foreign = found === undefined ? undefined : urlOf(bucket, found);
    const round = lastRound + 1;
    const cleanSince = foreign === undefined ? record.cleanSince : round;
    const addresses = addressesOf(record.addresses, nodes);
    await this.#write({ ...record, isStored: true, round, cleanSince, foreign, addresses }, revision);
    for (const old of own.slice(0, -keptClaims)) if (listed.own.includes(old)) await bucket.delete(old, { signal });
  }

  /** The keys of the claims in the bucket. */
  async #list({ tokens }: ClaimsRecord, bucket: Bucket): Promise<Record<'own' | 'foreign', string[]>> {
    const prefix = this.#keyOf('');
    const listed = { own: [] as string[], foreign: [] as string[] };
    for await (const claim of listAll(bucket, { prefix, signal: this.#with.signal })) {
      // Some servers list the folder itself.
      if (claim.key === prefix) continue;
      listed[tokens.includes(claim.key.slice(prefix.length)) ? 'own' : 'foreign'].push(claim.key);
    }
    return listed;
  }

  #withAddresses(record: ClaimsRecord): ClaimsRecord {
    return { ...record, addresses: addressesOf(record.addresses, this.#with.nodes()) };
  }

  /** A token is committed before its claim is stored, which would look foreign after a crash. */
  async #withOpenToken(lastRound: number, bucket: Bucket): Promise<StoredClaims | undefined> {
    const stored = await this.read({ isCurrent: true });
    if (stored?.record.round !== lastRound) return undefined;
    if (!stored.record.isStored) return stored;
    if (stored.record.tokens.length === tokensMax) await this.#requireDeleted(stored.record.tokens[0]!, bucket);
    const tokens = [...stored.record.tokens, newId(this.#with.random)].slice(-tokensMax);
    return await this.#write({ ...stored.record, tokens, isStored: false }, stored.revision);
  }

  /**
   * A claim whose token is forgotten would look foreign, so the rounds stop until it is gone. A
   * copy with more rights cannot go on unnoticed: it deletes this claim, which resumes them.
   */
  async #requireDeleted(token: string, bucket: Bucket): Promise<void> {
    const { signal } = this.#with;
    const claim = this.#keyOf(token);
    if (await hasObject(bucket, claim, signal)) await bucket.delete(claim, { signal });
  }

  #keyOf(token: string): string {
    return `${this.#init.clusterId}/claims/${token}`;
  }

  /** @returns `undefined` if another node has written first */
  async #write(record: ClaimsRecord, modRevision: number): Promise<StoredClaims | undefined> {
    const { store, signal } = this.#with;
    const { succeeded, revision } = await store.transact(
      { if: [{ key, modRevision }], do: [{ kind: 'put', key, value: encode(record) }] },
      { signal },
    );
    return succeeded ? { record, revision } : undefined;
  }
}

function encode(value: object): Buffer {
  return Buffer.from(JSON.stringify(value));
}
