/**
 * Offsets as the protocol writes them: the number of a record with 16 digits, so that their order
 * as text is the order of the records, and a second number that is always 0.
 */
export function formatOffset(offset: number): string {
  return `${String(offset).padStart(16, '0')}_0000000000000000`;
}

/** @returns undefined for text that `formatOffset` never returns */
export function parseOffset(text: string): number | undefined {
  const digits = /^(\d{16})_0{16}$/.exec(text)?.[1];
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? offset : undefined;
}

/** A place in a stream. */
export interface Position {
  readonly from: number;
  /** Distinguishes the stream from an earlier or later one with the same name. */
  readonly streamId?: string;
  /** That of the page that has ended here. */
  readonly lineage?: string;
}

/** The id of a server-sent event, which an `EventSource` sends back when it reconnects. */
export function formatEventId(next: number, streamId: string, lineage: string | undefined): string {
  const id = `${formatOffset(next)}.${encodeURIComponent(streamId)}`;
  return lineage === undefined ? id : `${id}:${encodeURIComponent(lineage)}`;
}

/** Ends the id of the event that tells an `EventSource` why it cannot continue. */
export const refusedSuffix = '@refused';

/** Parses an offset or the id of an event. @returns undefined for any other text */
export function parsePosition(text: string): Position | undefined {
  const [, offset = '', id, lineage] = /^([^.]*)(?:\.([^:]+)(?::(.+))?)?$/.exec(text.replace(refusedSuffix, '')) ?? [];
  const from = parseOffset(offset);
  if (from === undefined) return undefined;
  try {
    if (id === undefined) return { from };
    return { from, streamId: decodeURIComponent(id), ...(lineage && { lineage: decodeURIComponent(lineage) }) };
  } catch {
    return undefined;
  }
}

/** Cursors count intervals of this length. */
const intervalMs = 20_000;
/** 2024-10-09T00:00:00Z, where the protocol begins to count. */
const cursorEpochMs = 1_728_432_000_000;

/**
 * The cursor of a live response. Clients send it with their next request, so that a cache does not
 * give them the same response again. So it must be greater than the one that they have sent.
 */
export function nextCursor(sent: number | undefined, wallMs: number): number {
  const interval = Math.floor((wallMs - cursorEpochMs) / intervalMs);
  return sent === undefined || sent < interval ? interval : sent + 1;
}
