/** How long a member may start handlers after a request, in ms. */
export const leaseMs = 3000;
/** How long a silent member keeps its logs while its connection is open, in ms. */
export const memberTimeoutMsDefault = 15_000;
/**
 * Time in which a member may call again after its connection has closed, in ms. Members call once
 * a second, so this does not delay the replacement of a process that is killed.
 */
const reconnectMs = 2000;

/** A member's own connection to the coordinator. It stays open while the process is blocked. */
export interface MemberConnection {
  /** When it has closed, by the coordinator's monotonic clock; `undefined` while it is open. */
  readonly closedMs: number | undefined;
  /** Asks the process for its next request. It may not listen, so no promise depends on this. */
  notify?(): void;
}

/** The last sign of life of a member. */
export interface Contact {
  readonly heardMs: number;
  /** Absent if the request did not come over a connection of the member itself. */
  readonly connection?: MemberConnection | undefined;
}

/** When the logs of a member go to others. This is never before the end of its lease. */
export function expiryOf({ heardMs, connection }: Contact, memberTimeoutMs: number): number {
  if (connection === undefined) return heardMs + leaseMs;
  const { closedMs = Number.POSITIVE_INFINITY } = connection;
  return Math.max(heardMs + leaseMs, Math.min(heardMs + memberTimeoutMs, closedMs + reconnectMs));
}
