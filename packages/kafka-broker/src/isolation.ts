/** The option `uncommitted` of the broker's reads, for `read_uncommitted` and `read_committed`. */
export type KafkaUncommitted = 'kafka' | false;

/**
 * What a Fetch or ListOffsets sees of open and aborted transactions. With `read_uncommitted`, and
 * in versions without the field, it sees those of Kafka's producers, but never those of the SDK.
 */
export function uncommittedOf({ isolationLevel }: { readonly isolationLevel: number }): KafkaUncommitted {
  return isolationLevel === 0 && 'kafka';
}
