/** How the scheduler treats the appends of one kind of client. */
export interface AppendPolicy {
  /** Whether they queue behind the client's earlier appends to the same log. */
  readonly isOrdered: boolean;
  /**
   * What they wait for, instead of failing. Each level includes the earlier ones.
   *
   * - `room`: capacity, a fence, or the earlier batches of their producer.
   * - `leader`: the end of an election, of a transfer of the leadership, or of a move.
   * - `recovery`: the end of any fault, until the caller's deadline. They are sent again even if
   *   their outcome is unknown, so they must take effect only once.
   */
  readonly waitsFor: 'nothing' | 'room' | 'leader' | 'recovery';
  /** While a node has more than this of their kind, they wait for nothing. Default: no limit. */
  readonly waitingBytesMax?: number;
}

type AppendKind = 'sdkBatch' | 'batch' | 'value' | 'request' | 'forwardedRequest' | 'opening' | 'marker';

export const policies: Readonly<Record<AppendKind, AppendPolicy>> = {
  // The SDK sends refused batches again in order, and learns of a new leader from a refusal.
  sdkBatch: { isOrdered: true, waitsFor: 'room', waitingBytesMax: 64 * 2 ** 20 },
  // Kafka's clients, and those without a producer, would send a refused batch behind later ones.
  batch: { isOrdered: true, waitsFor: 'leader' },
  value: { isOrdered: false, waitsFor: 'leader' },
  // An HTTP request has a producer: the client's, or one of this node.
  request: { isOrdered: false, waitsFor: 'recovery' },
  // The first node repeats it, and only that node knows whether the client still waits. A marker
  // that was passed on has this policy, too.
  forwardedRequest: { isOrdered: false, waitsFor: 'nothing' },
  // The SDK repeats the opening of a producer, and learns of a new leader from a refusal.
  opening: { isOrdered: false, waitsFor: 'nothing' },
  // The log ignores a marker that a later one has overtaken. After a fault, its sender repeats it.
  marker: { isOrdered: false, waitsFor: 'leader' },
};
