import type { AuditRecord, ServerTlsStatus } from '../../src/index.js';

/** State of the server process. */
export interface Report {
  /** Number of accepted records, batches and peers. */
  readonly stored: { readonly records: number; readonly batches: number; readonly peers: number };
  /** The last audit events, at most 200. */
  readonly audit: readonly AuditRecord[];
  readonly acl: { readonly changes: number; readonly refusals: number };
  readonly tls: ServerTlsStatus;
  readonly openCalls: number;
  /** The last internal errors that were logged with an id, at most 20. */
  readonly defects: readonly { readonly id: string | undefined; readonly error: string }[];
}

/** Memory of the server process. */
export interface Memory {
  /** Memory in use after garbage collection. */
  readonly heldMb: number;
  /** Present memory of the process. */
  readonly rssMb: number;
  /** Maximum memory since the last measurement, sampled every 10 ms. */
  readonly peakMb: number;
}

/** Paths of the server's files. */
export interface ServerFiles {
  readonly certificate: string;
  readonly key: string;
  readonly authorities: string;
  readonly revocations: string;
  readonly model: string;
  readonly policy: string;
}
