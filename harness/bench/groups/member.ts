/**
 * One member of a group in a process of its own, for the benchmark: it tells its parent of every
 * record. The first argument is a {@link MemberInit} as JSON.
 */
import { connect } from '@commitlog/client';

export interface MemberInit {
  readonly servers: readonly string[];
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
  readonly group: string;
  readonly logs: readonly string[];
}

/** What a member tells its parent: it has processed a record of this log. */
export interface Processed {
  readonly log: string;
}

// The benchmark was interrupted.
process.once('disconnect', () => process.exit());

const { servers, tls, group, logs } = JSON.parse(process.argv[2]!) as MemberInit;
const client = await connect({ servers, tls });
await client.consumer({ group, logs, from: 'end' }).run(async (_record, { log }) => {
  process.send!({ log } satisfies Processed);
});
