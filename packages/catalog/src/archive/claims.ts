/*
 * A cluster that is started from copied disks has the ids of the original, and so its objects.
 * Nothing on a disk tells a copy from a restart. So each cluster regularly stores a claim with a
 * new random name, and deletes nothing while it sees a claim that it has not made.
 */
import { type Bucket, BucketError, listAll, urlOf } from '@commitlog/bucket';
import type { SystemStore } from '@commitlog/cluster';
import { newId } from '@commitlog/cluster/internal';
import type { Clock, Random } from '@commitlog/runtime';
import * as z from 'zod';
import { ownCopy, textOf } from '../records/catalog-records.js';
import type { Holds } from './holds.js';
import { hasObject } from './marked-bucket.js';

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

const claimsRecord: z.ZodType<ClaimsRecord> = z.looseObject({
  tokens: z.array(z.string()),
  isStored: z.boolean(),
  round: z.number(),
  cleanSince: z.number(),
  foreign: z.string().optional(),
});

const firstRecord: ClaimsRecord = { tokens: [], isStored: true, round: 0, cleanSince: 0 };

/** The entry of the system store for a new archive. Write it after the marker. */
export function firstClaims(): { readonly key: string; readonly value: Uint8Array } {
  return { key, value: encode(firstRecord) };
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
    await this.#write(firstRecord, 0);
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

  /** Completes the round after `lastRound`, unless another node does. @throws BucketError */
  async renew(lastRound: number, bucket: Bucket): Promise<void> {
    const { clock, signal } = this.#with;
    const stored = await this.#withOpenToken(lastRound, bucket);
    if (stored === undefined) return;
    const { record, revision } = stored;
    const prefix = this.#keyOf('');
    const own = record.tokens.map((token) => this.#keyOf(token));
    const newest = own.at(-1)!;
    const about = { node: this.#init.node, time: new Date(clock.wallMs()).toISOString() };
    await bucket.put(newest, encode(about), { signal });
    const listed = new Set<string>();
    let foreign: string | undefined;
    for await (const claim of listAll(bucket, { prefix, signal })) {
      if (own.includes(claim.key)) listed.add(claim.key);
      // Some servers list the folder itself.
      else if (claim.key !== prefix) foreign = urlOf(bucket, claim.key);
    }
    if (!listed.has(newest)) {
      throw new BucketError('temporary', urlOf(bucket, newest), 'a listing lacks this object, which was just stored');
    }
    const round = lastRound + 1;
    const cleanSince = foreign === undefined ? record.cleanSince : round;
    await this.#write({ ...record, isStored: true, round, cleanSince, foreign }, revision);
    for (const old of own.slice(0, -keptClaims)) if (listed.has(old)) await bucket.delete(old, { signal });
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
