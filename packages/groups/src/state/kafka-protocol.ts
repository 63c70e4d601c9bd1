/*
 * The messages of Kafka's two group protocols, as the coordinator sees them. The front end
 * translates them from and to the wire.
 */

/** Named as in Kafka. */
export type RefusalCode =
  | 'COORDINATOR_LOAD_IN_PROGRESS'
  | 'FENCED_INSTANCE_ID'
  | 'FENCED_MEMBER_EPOCH'
  | 'GROUP_ID_NOT_FOUND'
  | 'GROUP_MAX_SIZE_REACHED'
  | 'ILLEGAL_GENERATION'
  | 'INCONSISTENT_GROUP_PROTOCOL'
  | 'INVALID_COMMIT_OFFSET_SIZE'
  | 'INVALID_REQUEST'
  | 'INVALID_SESSION_TIMEOUT'
  | 'MEMBER_ID_REQUIRED'
  | 'NON_EMPTY_GROUP'
  | 'NOT_COORDINATOR'
  | 'REBALANCE_IN_PROGRESS'
  | 'STALE_MEMBER_EPOCH'
  | 'UNKNOWN_MEMBER_ID'
  | 'UNKNOWN_SERVER_ERROR'
  | 'UNRELEASED_INSTANCE_ID';

/** The coordinator refuses a request of a Kafka client. */
export class GroupRefusal extends Error {
  override readonly name = 'GroupRefusal';
  readonly code: RefusalCode;
  /** Only from `requireCommitter`: the logs that the member may not commit. */
  readonly logs?: readonly string[] | undefined;

  constructor(code: RefusalCode, message: string, logs?: readonly string[]) {
    super(message);
    this.logs = logs;
    this.code = code;
  }
}

/** The limits of one group. Its members are stored in one value, which must fit into 1 MiB. */
export const kafkaLimits = {
  members: 1000,
  /** Of all {@link Profile}s together, as JSON. */
  profilesBytes: 600_000,
  /** Of all {@link Share}s or {@link Holding}s together, as JSON. */
  sharesBytes: 300_000,
  /** Of the name of a protocol or its type. The stored value has these a second time. */
  nameCharacters: 255,
  sessionTimeoutMs: { min: 1000, max: 1_800_000 },
  /** Of the metadata of one commit, in UTF-8. */
  metadataBytes: 4096,
  /** Of the metadata of all commits in a request, as JSON. */
  requestMetadataBytes: 1_048_576,
} as const;

/** The ways in which the coordinator can assign partitions. */
export type Assignor = 'uniform' | 'range';
export const assignors: readonly Assignor[] = ['uniform', 'range'];

/** Epochs with a special meaning. `away` is for a static member that will come back. */
export const memberEpochs = { joining: 0, leaving: -1, away: -2 } as const;

/**
 * `joining` and `assigning` are Kafka's PreparingRebalance and CompletingRebalance. If the
 * coordinator assigns, `assigning` is Reconciling.
 */
export type Phase = 'empty' | 'joining' | 'assigning' | 'stable';

/** What a member says about itself when it joins. */
export interface Profile {
  /** Present for a static member, which keeps its share through a restart (KIP-345). */
  readonly instanceId?: string | undefined;
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
  /** For example `consumer` or `connect`. */
  readonly protocolType: string;
  /**
   * The preferred one first. `metadata` is in Base64, and only the group's leader reads it. Empty
   * for a member with the new protocol.
   */
  readonly protocols: readonly { readonly name: string; readonly metadata: string }[];
  /** The subscribed topics that the client may know of, if the member is a consumer. */
  readonly topics: readonly string[];
  /** This field and the next two are only for display. */
  readonly clientId: string;
  readonly host: string;
  readonly subject: string;
  /** This field and the next two are only for the new protocol. */
  readonly assignor?: Assignor | undefined;
  /** A regular expression for further topics. */
  readonly pattern?: string | undefined;
  /** The topics that match it, and that the member may consume. */
  readonly matched?: readonly string[] | undefined;
}

export interface TopicPartitions {
  readonly topic: string;
  /** The id of the partitioned log, or of the plain one. */
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** What the coordinator has given to a member in one topic. */
export interface Holding extends TopicPartitions {
  /** Further partitions that the member still has, but must give up. */
  readonly revoked: readonly number[];
}

/** What the group's leader gives to a member. */
export interface Share {
  /** In Base64. Only the member reads it. */
  readonly assignment: string;
  /** The same for display and for a change of the protocol, if the member is a consumer. */
  readonly partitions: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

export interface KafkaMember {
  readonly id: string;
  readonly profile: Profile;
  /** Absent until the leader has assigned this generation. */
  readonly share?: Share | undefined;
  /** Counts instead of the group's generation. The coordinator raises it when it assigns. */
  readonly epoch?: number | undefined;
  readonly previousEpoch?: number | undefined;
  /** Instead of `share` if the coordinator assigns. Absent while a classic member's are unknown. */
  readonly holdings?: readonly Holding[] | undefined;
  /** The partitions that it should have. Only for display, and not stored. */
  readonly target?: readonly TopicPartitions[] | undefined;
}

/** All that a successor needs to continue a group. */
export interface Roster {
  readonly phase: Phase;
  /** Rises whenever the joins of a rebalance are complete, or a member gets a new epoch. */
  readonly generation: number;
  /** Present if the coordinator assigns the partitions. */
  readonly assignor?: Assignor | undefined;
  /** That of the last members; empty if there were none. */
  readonly protocolType: string;
  /** This field and the next one are empty before the first generation of the present members. */
  readonly protocol: string;
  /** After the restart of a static leader, this is its former id. */
  readonly leader: string;
  /** False from that restart until the next generation. Absent if stored by earlier releases. */
  readonly isLeaderWatching?: boolean | undefined;
  readonly members: readonly KafkaMember[];
}

/** The sender of a request. */
export interface MemberName {
  readonly memberId: string;
  readonly instanceId?: string | undefined;
}

export interface MemberClaim extends MemberName {
  /** Negative for a client that commits without being a member. */
  readonly generation: number;
}

export interface JoinRequest {
  /** Empty if the client has no id yet. */
  readonly memberId: string;
  /** The random id that it gets in that case. */
  readonly newMemberId: string;
  /** The client repeats its request with the new id, so a lost answer leaves no member behind. */
  readonly confirmsId: boolean;
  readonly profile: Profile;
  /** The partitions that a cooperative consumer still reads. */
  readonly owned?: Share['partitions'] | undefined;
}

/** The request of the new protocol. Absent fields have not changed. */
export interface MemberHeartbeat extends MemberName, Pick<Profile, 'assignor'> {
  readonly epoch: number;
  readonly sender: Pick<Profile, 'sessionTimeoutMs' | 'clientId' | 'host' | 'subject'>;
  readonly rebalanceTimeoutMs?: number | undefined;
  readonly topics?: readonly string[] | undefined;
  /** An empty one removes the pattern. */
  readonly pattern?: string | undefined;
  /** Counts only if the member has this pattern. */
  readonly matches?: { readonly pattern: string; readonly topics: readonly string[] } | undefined;
  /** The partitions that the member reads. */
  readonly owned?: readonly Omit<TopicPartitions, 'topic'>[] | undefined;
}

/** The answer to a {@link MemberHeartbeat}. */
export interface Assigned extends Pick<Profile, 'pattern'> {
  readonly epoch: number;
  /** The partitions that the member may read. */
  readonly partitions: readonly TopicPartitions[];
  /** Whether it has nothing to give up, and waits for nothing. */
  readonly isSettled: boolean;
}

export interface Joined extends Pick<Roster, 'generation' | 'protocolType' | 'protocol' | 'leader'> {
  readonly memberId: string;
  /** Empty unless this member must assign the partitions. */
  readonly members: readonly KafkaMember[];
}

export interface SyncRequest extends MemberClaim {
  readonly protocolType?: string | undefined;
  readonly protocol?: string | undefined;
  /** By member id. Only those of the leader count. */
  readonly shares: ReadonlyMap<string, Share>;
}

export interface Synced extends Pick<Roster, 'protocolType' | 'protocol'> {
  readonly assignment: string;
  /** Instead of `assignment` if the coordinator assigns. */
  readonly partitions?: readonly TopicPartitions[] | undefined;
}

/** A committed offset. */
export interface Commit {
  /** The id of the log. */
  readonly log: string;
  /** The next offset to process. A negative one deletes the cursor. */
  readonly offset: number;
  readonly metadata: string;
}

/** A member's metadata for a protocol, in Base64; `undefined` if it does not support that one. */
export function metadataOf({ protocols }: Profile, protocol: string): string | undefined {
  return protocols.find(({ name }) => name === protocol)?.metadata;
}

export function isClassic({ protocols }: Profile): boolean {
  return protocols.length > 0;
}

export function jsonBytesOf(value: unknown): number {
  return Buffer.byteLength(JSON.stringify(value));
}
