import type { X509Certificate } from 'node:crypto';
import { AuthError, wordsOf } from '../errors.js';
import type { GiveWay } from '../give-way.js';
import type { CertificateName } from './certificate-name.js';
import { listsOf } from './list-file.js';
import type { ReadingLists } from './read-list.js';
import { type Revoked, succeed } from './revoked.js';

/**
 * The lists in use after reading new ones, with a warning for each that is missing or not newer.
 */
export interface Joined {
  readonly revocations: Revocations;
  readonly warnings: readonly string[];
}

/** Maximum number of lists in use: those of a file, and as many that are no longer in it. */
const heldListsMax = 200;

/**
 * Maximum memory for lists in bytes, approximately: at least two full files of a CA of this
 * package.
 */
const heldBytesMax = 64 * 1024 * 1024;

/** Revoked certificates. Immutable. */
export class Revocations {
  static readonly none: Revocations = new Revocations([]);
  /** One list for each CA and scope. */
  readonly #lists: readonly Revoked[];
  readonly #serialNumbersOf: ReadonlyMap<string, readonly ReadonlySet<string>[]>;

  private constructor(lists: Iterable<Revoked>) {
    this.#lists = [...lists];
    const serialNumbersOf = new Map<string, ReadonlySet<string>[]>();
    for (const { issuerKey, serialNumbers } of this.#lists)
      serialNumbersOf.set(issuerKey, [...(serialNumbersOf.get(issuerKey) ?? []), serialNumbers]);
    this.#serialNumbersOf = serialNumbersOf;
  }

  /** Whether there is no list. A list without entries counts as one. */
  get isEmpty(): boolean {
    return this.#lists.length === 0;
  }

  /** Number of revoked certificates. */
  get size(): number {
    return this.#lists.reduce((sum, { serialNumbers }) => sum + serialNumbers.size, 0);
  }

  has({ issuerKey, serialNumber }: CertificateName): boolean {
    return this.#serialNumbersOf.get(issuerKey)?.some((serialNumbers) => serialNumbers.has(serialNumber)) ?? false;
  }

  /**
   * The list that is out of date first. Lists stay in use after that.
   *
   * @param accepted CAs to consider, by `keyDigest`: the lists of retired CAs are not renewed
   */
  firstDue(accepted: { readonly has: (issuerKey: string) => boolean }): Revoked | undefined {
    const lists = this.#lists.filter(({ issuerKey }) => accepted.has(issuerKey));
    return lists.sort((one, other) => one.nextUpdateMs - other.nextUpdateMs)[0];
  }

  /**
   * Merges these lists with the ones in use. For each CA the newer list counts. A list that is
   * missing or older than the one in use is ignored, so no revoked certificate becomes valid again.
   * This includes CAs that are no longer accepted: they may return, or be signed by another.
   *
   * @param giveWay called between entries
   * @param accepted CAs to warn about, by `keyDigest`; default: all. A file must not contain the
   *   list of another CA
   * @throws Error when the lists exceed the limits
   */
  async after(
    held: Revocations,
    giveWay: GiveWay = () => undefined,
    accepted?: ReadonlyMap<string, unknown>,
  ): Promise<Joined> {
    const joined = new Map(this.#lists.map((list) => [keyOf(list), list]));
    const warnings: string[] = [];
    for (const old of held.#lists) {
      const key = keyOf(old);
      const next = joined.get(key);
      const { holds, warning } =
        next === undefined ? { holds: old, warning: lost(old) } : await succeed(old, next, giveWay);
      joined.set(key, holds);
      if (warning !== undefined && (accepted?.has(old.issuerKey) ?? true)) warnings.push(warning);
    }
    const revocations = new Revocations(joined.values());
    await revocations.#requireBounded(giveWay);
    return { revocations, warnings };
  }

  async #requireBounded(giveWay: GiveWay): Promise<void> {
    let bytes = 0;
    for (const { serialNumbers } of this.#lists) {
      for (const serialNumber of serialNumbers) {
        await giveWay();
        bytes += serialNumber.length + serialNumberBytes;
      }
    }
    if (this.#lists.length <= heldListsMax && bytes <= heldBytesMax) return;
    throw new Error(
      `with the lists in use there would be ${this.#lists.length} lists of ${bytes} bytes, expected at most ${heldListsMax} lists of ${heldBytesMax} bytes. Restart the server to use only the lists in the file`,
    );
  }

  /**
   * Reads revocation lists (RFC 5280 §5). Each must be signed by one of the CAs. Of several lists
   * with the same CA and scope the newest counts.
   *
   * @throws AuthError `certificates` for an invalid list, or one with unsupported extensions
   */
  static async read(
    content: Buffer,
    path: string,
    authorities: readonly X509Certificate[],
    { giveWay = () => undefined, passesOverOthers = false }: Partial<ReadingLists> = {},
  ): Promise<Revocations> {
    // A server without lists starts without the library for certificates.
    const { readList } = await import('./read-list.js');
    const newest = new Map<string, Revoked>();
    for (const der of listsOf(content, path)) {
      try {
        const list = await readList(der, authorities, { giveWay, passesOverOthers });
        if (list === undefined) continue;
        const key = keyOf(list);
        const other = newest.get(key);
        newest.set(key, other === undefined ? list : (await succeed(other, list, giveWay)).holds);
      } catch (error) {
        // The library parses lazily, and throws errors of any type.
        throw new AuthError('certificates', `${path}: ${wordsOf(error)}`, { path, cause: error });
      }
    }
    return new Revocations(newest.values());
  }
}

/** Estimated memory for a string in a set, in addition to its characters. */
const serialNumberBytes = 32;

function keyOf({ issuerKey, scope }: Revoked): string {
  return `${issuerKey} ${scope}`;
}

function lost({ issuer, scope }: Revoked): string {
  const which = scope === '' ? '' : ' with the same issuing distribution point';
  return `the revocation list of ${issuer}${which} is missing: the previous one stays in use until the server restarts. Add the list again`;
}
