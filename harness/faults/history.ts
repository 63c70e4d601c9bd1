import { z } from 'zod';

/*
 * Events seen by the clients and nodes of a cluster, one per line (NDJSON). Each record has a
 * unique value. Times are in ms, from the monotonic clock of one machine.
 */

const text = z.string().min(1);
const offset = z.number().int().nonnegative();
const time = z.number();

/** One append. A retry belongs to the same event. */
const append = z.discriminatedUnion('outcome', [
  z.object({
    kind: z.literal('append'),
    client: text,
    value: text,
    startMs: time,
    endMs: time,
    outcome: z.literal('acknowledged'),
    offset,
  }),
  z.object({
    kind: z.literal('append'),
    client: text,
    value: text,
    startMs: time,
    endMs: time,
    outcome: z.enum(['unknown', 'not-applied']),
  }),
]);

/**
 * One record that a reader received. The events of a reader are in the order of receipt, also after
 * it has reconnected.
 */
const read = z.object({ kind: z.literal('read'), reader: text, offset, value: text });

/**
 * One acknowledged record of a producer that does not wait between its records. `number` rises in
 * the order in which it has sent them. librdkafka reports no offset if only the acknowledgement of
 * a later record has arrived.
 */
const produced = z.object({
  kind: z.literal('produced'),
  client: text,
  value: text,
  number: z.number(),
  offset: offset.optional(),
});

/** One record that a member of a group received. The events of a group are in order of receipt. */
const consumed = z.object({ kind: z.literal('consumed'), group: text, offset, value: text });

/**
 * One record of a node's final log. Every node has all of these events, in the order of its log.
 */
const stored = z.object({ kind: z.literal('stored'), node: text, offset, value: text });

/** Checksum of all batches of a node's final log. */
const digest = z.object({ kind: z.literal('digest'), node: text, sha256: text });

const event = z.union([append, read, produced, consumed, stored, digest]);

export type Append = z.infer<typeof append>;
export type Read = z.infer<typeof read>;
export type Produced = z.infer<typeof produced>;
export type Consumed = z.infer<typeof consumed>;
export type Stored = z.infer<typeof stored>;
export type Digest = z.infer<typeof digest>;
export type HistoryEvent = z.infer<typeof event>;

/** @throws Error that names the line if it is not a valid event */
export function parseEvent(line: string, number: number): HistoryEvent {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch (cause) {
    throw new Error(`line ${number}: expected JSON, got ${line.slice(0, 80)}`, { cause });
  }
  const parsed = event.safeParse(value);
  if (parsed.success) return parsed.data;
  const kinds = 'an event of kind append, read, produced, consumed, stored or digest with all its fields';
  throw new Error(`line ${number}: expected ${kinds}, got ${line.slice(0, 200)}`);
}
