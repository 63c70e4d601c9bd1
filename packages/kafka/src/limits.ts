/** Limits of one connection. All are positive integers. */
export interface Limits {
  /** Size of a request. Default 16 MiB. */
  readonly frameBytesMax: number;
  /** Size of a request before a required authentication. Default 32 KiB. */
  readonly unauthenticatedFrameBytesMax: number;
  /** Array elements and tagged fields of a request, together. Default 100,000. */
  readonly elementsMax: number;
  /**
   * After this many decompressed bytes, a request's other batches get `MESSAGE_TOO_LARGE`, unless
   * its handler renews the quota. Default 32 MiB.
   */
  readonly decompressedBytesMax: number;
  /** Requests whose answers are not sent yet. Default 256. */
  readonly pendingRequestsMax: number;
  /** No request starts while those requests and their answers have this size. Default 8 MiB. */
  readonly pendingBytesMax: number;
  /** An answer may fill those bytes up to this size. Default: `pendingBytesMax`. */
  readonly answerBytesMax?: number;
}

export const defaultLimits: Limits = {
  frameBytesMax: 16 * 2 ** 20,
  unauthenticatedFrameBytesMax: 32 * 2 ** 10,
  elementsMax: 100_000,
  decompressedBytesMax: 32 * 2 ** 20,
  pendingRequestsMax: 256,
  pendingBytesMax: 8 * 2 ** 20,
};

/** The protocol's own limit. */
export const stringBytesMax = 0x7fff;

/** @throws RangeError unless the value is a positive integer */
export function requireLimit(name: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 1)
    throw new RangeError(`${name} must be a positive integer, got ${value}`);
}
