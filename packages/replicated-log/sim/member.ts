import { LogError, verifyLog } from '@commitlog/log';
import { memberId, RaftError, RaftHost } from '@commitlog/raft';
import { type ProcessComponents, SimulatedMember, storageIdOf } from '@commitlog/simulation/cluster';
import type { LogMember } from '../src/conformance/index.js';
import {
  Housekeeper,
  ReplicatedLog,
  type ReplicatedLogComponents,
  type ReplicatedLogSettings,
  type ServedLog,
} from '../src/index.js';
import type { Plan } from './plan.js';
import { shortExpiry } from './returning-producer.js';

const dir = '/member';
const retentionCheckMs = 700;
/** The checks of retention also find idle producers. */
const expiryCheckMs = 100;
const scrubEveryMs = 1500;
const electionTimeoutMs = 300;

/** In runs with a shared group, its own log keeps this many bytes that no other log needs. */
const groupBytes = 16_384;

/** A node with its replicated log. */
export class Member extends SimulatedMember<ReplicatedLog, Plan> {
  /** That of its last process. */
  housekeeper: Housekeeper | undefined;

  /** The log that it serves, while it runs. */
  get log(): ReplicatedLog | undefined {
    return this.service;
  }

  /** The log that the callers use: the group's own, or one that shares the group. */
  get served(): ServedLog | undefined {
    return this.log && this.servedBy(this.log);
  }

  servedBy(log: ReplicatedLog): ServedLog {
    return this.world.plan.isCarried ? log.carried('checked') : log;
  }

  protected override open({ transport, ...components }: ProcessComponents): {
    host: RaftHost;
    opening: Promise<ReplicatedLog>;
  } {
    const { plan } = this.world;
    const random = components.random.fork('host');
    const host = new RaftHost(
      // Every second host counts as crowded as soon as its group is awake.
      { electionTimeoutMs, ...(random.fork('crowded').chance(0.5) && { awakeMax: 0 }) },
      { clock: components.clock, transport, ...(plan.hasRests && { sleep: { random } }) },
    );
    const nodes = ['a', 'b', 'c', 'd', 'e'].slice(0, plan.members);
    const founders = { voters: nodes.map((node) => memberId(node, storageIdOf(0))), learners: [] };
    const retainedBytes = plan.isCarried ? groupBytes : plan.retainedBytes;
    this.housekeeper = new Housekeeper({ clock: components.clock });
    const opening = this.openLog(
      {
        ...{ id: 'log', node: this.node, dir, storageId: storageIdOf(this.wipes) },
        ...(this.wipes === 0 && { founders }),
        segmentBytes: plan.segmentBytes,
        directBytesPerSecond: plan.directBytesPerSecond,
        producersMax: plan.producersMax,
        carriesLogs: plan.isCarried,
        carriedRangeBytes: plan.segmentBytes / 2,
        cleaning: { surplusParts: 2, eraseAfterMs: plan.eraseAfterMs },
        ...(plan.isCarried && { indexBytesMax: 200 }),
        carriedRetention: (id) => (id === 'checked' && plan.retainedBytes > 0 ? { bytesMax: plan.retainedBytes } : {}),
        ...(plan.hasExpiry && { producerExpiry: shortExpiry, retention: { checkMs: expiryCheckMs } }),
        ...(retainedBytes > 0 && { retention: { bytesMax: retainedBytes, checkMs: retentionCheckMs } }),
        scrub: { bytesPerSecond: plan.scrubBytesPerSecond, everyMs: scrubEveryMs },
        raft: { electionTimeoutMs, heartbeatMs: 100, readTimeoutMs: 1500 },
      },
      { host, housekeeper: this.housekeeper, ...components },
    );
    return { host, opening };
  }

  protected openLog(settings: ReplicatedLogSettings, components: ReplicatedLogComponents): Promise<ReplicatedLog> {
    return ReplicatedLog.open(settings, components);
  }

  protected override problemOf(error: unknown): 'full' | 'ruined' | undefined {
    if (error instanceof LogError && error.code === 'no-space') return 'full';
    return error instanceof RaftError && error.code === 'ERR_RAFT_STORAGE' ? 'ruined' : undefined;
  }

  /**
   * Flips a bit in the snapshot or a sealed segment. In the last segment, it could be taken for a
   * torn write.
   */
  flipBit(): void {
    const paths = this.disk.paths();
    const sealed = paths.filter((path) => path.endsWith('.log')).slice(0, -1);
    this.flipBitOf([...sealed, ...paths.filter((path) => path.endsWith('/SNAPSHOT'))]);
  }

  /** Describes the batches that this member should serve but cannot read from its disk. */
  async unreadable(): Promise<readonly string[]> {
    const { log } = this;
    if (log === undefined) return [];
    const { findings } = await verifyLog({ dir: `${dir}/log` }, { files: this.disk.files });
    return findings
      .filter(({ firstIndex = 1, lastIndex = 0 }) => lastIndex >= Math.max(firstIndex, log.describe().firstIndex))
      .map(({ file, message }) => `${this.node}: ${file}: ${message}`);
  }
}

/** A member as callers see it, which use the served log. */
export function forCallers(member: Member): LogMember {
  return {
    node: member.node,
    get id() {
      return member.id;
    },
    get isLeader() {
      return member.isLeader;
    },
    get log() {
      return member.served;
    },
    ask: (call, isExpected) => member.ask((log, signal) => call(member.servedBy(log), signal), isExpected),
  };
}
