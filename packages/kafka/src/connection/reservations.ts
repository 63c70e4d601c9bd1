/** The memory for one request, from before it is received until its handler has finished. */
export interface Reservation {
  readonly isGranted: boolean;
  /** Frees the memory, or ends the wait for it. Idempotent. */
  release(): void;
}

interface Claim {
  readonly bytes: number;
  readonly wake: () => void;
  readonly heldBytes: () => number;
  isGranted: boolean;
}

/** The claims of one subject. */
interface Account {
  grantedBytes: number;
  /** In the order of their arrival. */
  readonly waiting: Set<Claim>;
}

/**
 * Decides which requests may be received. A request reserves its whole size first, so incomplete
 * requests never wait for each other.
 *
 * Requests with the same subject, such as a topic, tend to wait for the same thing. So a subject
 * gets memory only while as much stays free as it has, however many clients it has and however slow
 * they are.
 *
 * Within a subject, the connection that holds the least memory is next. In the order of arrival, a
 * client with small requests would get one for each large request of every other client.
 */
export class Reservations {
  readonly #bytesMax: number;
  /** Without the overdraft. */
  #grantedBytes = 0;
  readonly #accounts = new Map<string, Account>();
  /** Accounts with waiting claims. The one that was served last is at the end. */
  readonly #waiting = new Set<Account>();
  /** One request that does not fit is granted anyway, or smaller ones could always overtake it. */
  #overdraft: Claim | undefined;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Whether the rest is kept for connections that have no running request. */
  get isScarce(): boolean {
    return this.#grantedBytes >= 0.75 * this.#bytesMax;
  }

  /**
   * @param wake called in a later microtask if the reservation is not granted at once, but later
   * @param heldBytes returns the memory that the connection has for its earlier requests
   */
  reserve(subject: string, bytes: number, wake: () => void, heldBytes: () => number = () => 0): Reservation {
    const account = this.#accounts.getOrInsertComputed(subject, () => ({ grantedBytes: 0, waiting: new Set() }));
    const claim: Claim = { bytes, wake, heldBytes, isGranted: false };
    const isNext = heldBytes() < (nextOf(account)?.heldBytes() ?? Number.POSITIVE_INFINITY);
    if (!isNext || !this.#grant(account, claim)) {
      account.waiting.add(claim);
      this.#waiting.add(account);
    }
    let isReleased = false;
    return {
      get isGranted(): boolean {
        return claim.isGranted;
      },
      release: (): void => {
        if (isReleased) return;
        isReleased = true;
        this.#release(account, claim);
        if (account.grantedBytes === 0 && account.waiting.size === 0) this.#accounts.delete(subject);
      },
    };
  }

  #grant(account: Account, claim: Claim): boolean {
    const leftBytes = this.#bytesMax - this.#grantedBytes - claim.bytes;
    if (account.grantedBytes + claim.bytes <= leftBytes) this.#grantedBytes += claim.bytes;
    else if (account.grantedBytes === 0 && this.#overdraft === undefined) this.#overdraft = claim;
    else return false;
    account.grantedBytes += claim.bytes;
    claim.isGranted = true;
    return true;
  }

  #release(account: Account, claim: Claim): void {
    if (claim.isGranted) {
      account.grantedBytes -= claim.bytes;
      if (claim === this.#overdraft) this.#overdraft = undefined;
      else this.#grantedBytes -= claim.bytes;
    } else account.waiting.delete(claim);
    this.#grantWaiting();
  }

  /** The loop visits an account again after it has moved to the end. */
  #grantWaiting(): void {
    for (const account of this.#waiting) {
      const claim = nextOf(account);
      if (claim !== undefined && !this.#grant(account, claim)) continue;
      this.#waiting.delete(account);
      if (claim === undefined) continue;
      account.waiting.delete(claim);
      this.#waiting.add(account);
      wakeLater(claim.wake);
    }
  }
}

/** No claim starves: while it waits, the earlier requests of its connection end. */
function nextOf({ waiting }: Account): Claim | undefined {
  let next: Claim | undefined;
  for (const claim of waiting) {
    if (claim.heldBytes() === 0) return claim;
    if (next === undefined || claim.heldBytes() < next.heldBytes()) next = claim;
  }
  return next;
}

/** One connection must not run in the middle of another's step. */
function wakeLater(wake: () => void): void {
  void Promise.resolve().then(wake);
}
