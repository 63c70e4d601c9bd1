import { ApiError } from '@commitlog/api';
import { inspectionV1 } from '@commitlog/api/peer';
import { type Bucket, BucketError, checkAccess, probePrefix } from '@commitlog/bucket';
import type { Forwarding } from '@commitlog/cluster';
import { askNode, newId } from '@commitlog/cluster';
import type { Clock, Random } from '@commitlog/runtime';
import { CatalogError } from '../records/catalog-error.js';
import type { Claims, ClaimsInit } from './claims.js';
import { foundArchive, hasObject, type MarkedBucket } from './marked-bucket.js';

/** Calls {@link AccessCheck.answer} on another node. @throws ApiError */
export type SendProbe = (node: string, probe: string) => Promise<string>;

export interface AccessCheckComponents {
  readonly bucket: MarkedBucket;
  readonly claims: Pick<Claims, 'read' | 'begin'>;
  readonly sendProbe: SendProbe;
  readonly clock: Clock;
  readonly random: Random;
  /** Aborted when the node stops. */
  readonly signal: AbortSignal;
}

/** Applications create many logs at once, so a success counts for this time. */
const validMs = 5000;
/** Longer than the other node waits for a silent endpoint. */
const timeoutMs = 12_000;

/** Finds wrong settings on any running node before a log's archive is turned on. */
export class AccessCheck {
  readonly #init: ClaimsInit;
  readonly #with: AccessCheckComponents;
  #checking: Promise<void> | undefined;
  #validUntilMs: number = Number.NEGATIVE_INFINITY;

  constructor(init: ClaimsInit, components: AccessCheckComponents) {
    this.#init = init;
    this.#with = components;
  }

  /**
   * Checks that these nodes can use the same bucket. The first success makes it the archive.
   *
   * @throws ApiError `FAILED_PRECONDITION`; CatalogError `unavailable` if a node does not answer
   */
  async require(nodes: readonly string[]): Promise<void> {
    if (this.#with.clock.monotonicMs() < this.#validUntilMs) return;
    this.#checking ??= this.#check(nodes).finally(() => {
      this.#checking = undefined;
    });
    await this.#checking.catch((error: unknown) => {
      throw error instanceof BucketError ? refusal(this.#init.node, error.message) : error;
    });
  }

  /**
   * @param probe the id of an object that the asking node has just stored
   * @returns why this node cannot use that bucket, or an empty text
   */
  async answer(probe: string): Promise<string> {
    try {
      const bucket = await this.#writable();
      if (await hasObject(bucket, `${probePrefix}${probe}`, this.#with.signal)) return '';
      return `${bucket.url} lacks an object that another node has just stored: give all nodes the same archive.url and s3.endpoint`;
    } catch (error) {
      if (error instanceof BucketError) return error.message;
      throw error;
    }
  }

  async #check(nodes: readonly string[]): Promise<void> {
    const { claims, clock, random, signal } = this.#with;
    const isFirst = (await claims.read({ isCurrent: true })) === undefined;
    if (!isFirst) await this.#with.bucket.open();
    const bucket = await this.#writable();
    const probe = newId(random);
    await bucket.put(`${probePrefix}${probe}`, Buffer.from(probe), { signal });
    const others = nodes.filter((node) => node !== this.#init.node).sort();
    const answers = await Promise.allSettled(others.map((node) => this.#ask(node, probe)));
    await bucket.delete(`${probePrefix}${probe}`, { signal });
    for (const answer of answers) if (answer.status === 'rejected') throw answer.reason;
    // Only now, because a marker in a wrong bucket would make it look right.
    if (isFirst) {
      await foundArchive(bucket, this.#init.clusterId, signal);
      await claims.begin();
    }
    this.#validUntilMs = clock.monotonicMs() + validMs;
  }

  async #writable(): Promise<Bucket> {
    const bucket = this.#with.bucket.unchecked();
    await checkAccess(bucket, { access: 'write', signal: this.#with.signal }, this.#with);
    return bucket;
  }

  async #ask(node: string, probe: string): Promise<void> {
    const problem = await this.#with.sendProbe(node, probe).catch((error: Error) => {
      throw new CatalogError('unavailable', `node "${node}" has not checked the bucket (${error.message}): try again`);
    });
    if (problem !== '') throw refusal(node, problem);
  }
}

/** Asks other nodes over gRPC. */
export function probeSender(forwarding: Pick<Forwarding, 'open'>): SendProbe {
  return async (node, probe) => {
    const call = { node, service: inspectionV1.InspectionServiceDefinition, timeoutMs };
    return (await askNode(call, forwarding, (client, settings) => client.checkBucket({ probe }, settings))).problem;
  };
}

function refusal(node: string, problem: string): ApiError {
  const message = `node "${node}" cannot use the bucket of the archive: ${problem}`;
  return new ApiError('FAILED_PRECONDITION', message, { metadata: { node } });
}
