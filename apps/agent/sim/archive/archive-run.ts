import { type ApiChannel, ApiError, adminV1, logsV1, logV1, replicasV1 } from '@commitlog/api';
import type { Bucket } from '@commitlog/bucket';
import { SimulatedBucket } from '@commitlog/bucket/simulated';
import { Violation } from '@commitlog/simulation/cluster';
import { drawHealthyPlan, HealthyRun } from '../healthy-run.js';
import type { SimulatedNode } from '../node.js';
import { Writer } from '../operations/writer.js';
import { type Plan, randomOf } from '../plan.js';

const log = 'orders';
const settings = { timeoutMs: 20_000 };
const withinMs = 90_000;
const setAside = '/data/set-aside';
const on: logsV1.Archive = { afterMs: 1000n };

/** Three nodes. The log may begin in a carrier. */
export function drawArchivePlan(seed: string): Plan {
  const smallBytesMax = randomOf(seed).fork('archive plan').pick([0, 50_000]);
  return { ...drawHealthyPlan(seed), smallBytesMax, smallLogLimits: {}, retentionCheckMs: 500, archiveRoundMs: 500 };
}

/** The life of an archive on whole nodes, from the first wrong setting to the purge. */
export class ArchiveRun extends HealthyRun {
  readonly #writer: Writer = new Writer(log, 3, { world: this.world, fleet: this.fleet });
  readonly #wrong: SimulatedBucket = new SimulatedBucket({ url: 's3://wrong' }, this.world);

  protected async exercise(): Promise<void> {
    await this.form([this.#writer]);
    await this.#refuseWrongBucket();
    await this.#onAnyNode((channel) => change(channel, on));
    await this.#archiveMore();
    await this.#bearOutage();
    await this.#reportWrongBucket();
    await this.#verify();
    await this.#trimDuringRescue();
    await this.#purge();
  }

  async #refuseWrongBucket(): Promise<void> {
    const { world, fleet } = this;
    const node = world.random.pick(fleet.nodes);
    await this.#restart(node, this.#wrong);
    for (const { channel } of fleet.nodes) {
      const answer = await this.#result(change(channel, on).catch((error: unknown) => error));
      const isRefused = answer instanceof ApiError && answer.code === 'FAILED_PRECONDITION';
      this.#require('a wrong bucket is refused', isRefused);
    }
    this.#require('a refusal leaves no object', fleet.bucket.objects.size + this.#wrong.objects.size === 0);
    await this.#restart(node, fleet.bucket);
  }

  /** Appends, waits until all records have left the disks, and reads them through each node. */
  async #archiveMore(): Promise<void> {
    const { acknowledged } = this.#writer;
    await this.#result(this.#writer.append());
    await this.#until('the backlog drains', async () => {
      const { localStartOffset, endOffset, archivedBytes } = await this.#info();
      return localStartOffset === endOffset && endOffset > Math.max(...acknowledged.keys()) && archivedBytes! > 0n;
    });
    await this.#result(this.#writer.read());
    const [offset, value] = [...acknowledged][0]!;
    const request = logV1.ConsumeRequest.fromPartial({ log, offset: BigInt(offset) });
    for (const { channel } of this.fleet.nodes) {
      const { record } = await this.#onAnyNode(() => channel.client(logV1.LogDefinition).consume(request, settings));
      this.#require('each node serves the archive', Buffer.from(record!.value).toString() === value);
    }
  }

  async #bearOutage(): Promise<void> {
    const { bucket, nodes } = this.fleet;
    bucket.faultOf = () => 'deny';
    await this.#result(this.#writer.append());
    for (const kind of ['archive-unreachable', 'archive-backlog']) {
      await this.#until(`an outage raises ${kind}`, () => nodes.some((node) => hasAlarm(node, kind)));
    }
    for (const { channel } of nodes) {
      await this.#until('each node tells the backlog and its cause', async () => {
        const { archiveBacklogBytes, archiveProblem = '' } = await this.#info(channel);
        return archiveBacklogBytes! > 0n && archiveProblem.includes('deny');
      });
    }
    bucket.faultOf = () => undefined;
    await this.#archiveMore();
  }

  async #reportWrongBucket(): Promise<void> {
    const { world, fleet } = this;
    const node = world.random.pick(fleet.nodes);
    await this.#restart(node, this.#wrong);
    await this.#until('a node reports a wrong bucket', () => hasAlarm(node, 'archive-unreachable'));
    this.#require('a wrong bucket gets no object', this.#wrong.objects.size === 0);
    await node.wipe();
    await this.#restart(node, fleet.bucket);
    await this.#archiveMore();
  }

  async #verify(): Promise<void> {
    const { objects, url } = this.fleet.bucket;
    const key = this.#keys[0]!;
    const content = objects.get(key)!;
    objects.delete(key);
    const verified = await this.#onAnyNode(async (channel) => {
      const request = replicasV1.VerifyLogsRequest.fromPartial({ name: log });
      const responses = channel.client(replicasV1.ReplicasServiceDefinition).verifyLogs(request, settings);
      let last: replicasV1.VerifiedLog | undefined;
      for await (const response of responses) last = response.verified ?? last;
      return last!;
    });
    this.#require('a check names a missing object', verified.missingObjects?.names.join() === `${url}/${key}`);
    this.#require('a comparison skips the archive', verified.differences.length + verified.omissions.length === 0);
    objects.set(key, content);
  }

  /** The node of a discarded replica is stopped for its rescue, while the log is trimmed. */
  async #trimDuringRescue(): Promise<void> {
    const { world, fleet } = this;
    const node = world.random.pick(fleet.nodes);
    const replica = `${setAside}/replica-1-of-2`;
    await this.#result(node.disk.files.makeDirectory(setAside));
    node.disk.place(replica, Buffer.alloc(0));
    await this.#restart(node, fleet.bucket);
    await this.#until('a hold is reported', () => fleet.nodes.some((each) => hasAlarm(each, 'archive-held')));
    const before = this.#keys.length;
    const firstOffset = await this.#trim();
    await node.stop();
    await world.pass(30 * world.plan.archiveRoundMs!);
    this.#require('a hold keeps all objects', this.#keys.length >= before);
    await this.#restart(node, fleet.bucket);
    await this.#result(node.disk.files.remove(replica));
    const endOf = (key: string): number => Number.parseInt(key.split('/').at(-1)!, 10);
    await this.#until('trimmed objects are deleted', () => this.#keys.every((key) => endOf(key) > firstOffset));
  }

  /** Keeps only the last record. @returns its offset */
  async #trim(): Promise<number> {
    const { acknowledged } = this.#writer;
    const last = Math.max(...acknowledged.keys());
    const request = logsV1.TrimLogRequest.fromPartial({ log, beforeOffset: BigInt(last) });
    await this.#onAnyNode((channel) => channel.client(logsV1.LogsDefinition).trimLog(request, settings));
    for (const offset of acknowledged.keys()) if (offset < last) acknowledged.delete(offset);
    return last;
  }

  async #purge(): Promise<void> {
    const { world, fleet } = this;
    await this.#onAnyNode((channel) => change(channel, {}));
    await this.#result(this.#writer.read());
    const logs = world.random.pick(fleet.nodes).channel.client(logsV1.LogsDefinition);
    fleet.bucket.faultOf = () => 'deny';
    const deleted = await this.#result(logs.deleteLog({ log }, settings));
    await this.#result(logs.purgeLog({ log, logId: deleted.log!.id }, settings));
    fleet.bucket.faultOf = () => undefined;
    await world.pass(6 * world.plan.archiveRoundMs!);
    this.#require('a purge waits for the claims', this.#keys.length > 0);
    await this.#until('a purge deletes all objects', () => this.#keys.length === 0);
    await this.#until('a cluster without archived logs makes no request', async () => {
      const before = fleet.bucket.requests.list;
      await world.pass(4 * world.plan.archiveRoundMs!);
      return fleet.bucket.requests.list === before;
    });
    const { entries } = await this.#result(fleet.nodes[0]!.service!.system.store.range({ prefix: 'archive/' }));
    this.#require('a purge leaves no key', entries.map(({ key }) => key).join() === 'archive/claims');
  }

  /** The keys of the log's objects, by their offsets. */
  get #keys(): readonly string[] {
    return [...this.fleet.bucket.objects.keys()].filter((key) => key.includes('/logs/')).sort();
  }

  async #restart(node: SimulatedNode, bucket: Bucket): Promise<void> {
    if (node.service !== undefined) await node.stop();
    node.bucket = bucket;
    await this.fleet.start(node);
    await this.untilHealthy();
  }

  #info(channel?: ApiChannel): Promise<adminV1.GetLogInfoResponse> {
    return this.#onAnyNode((any) =>
      (channel ?? any).client(adminV1.AdminServiceDefinition).getLogInfo({ log }, settings),
    );
  }

  #onAnyNode<T>(call: (channel: ApiChannel) => Promise<T>): Promise<T> {
    return this.#result(this.fleet.onAnyNode(call));
  }

  async #result<T>(call: Promise<T>): Promise<T> {
    await this.untilAnswered(call);
    return await call;
  }

  async #until(invariant: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const endMs = this.world.nowMs + withinMs;
    while (!(await holds())) {
      this.#require(invariant, this.world.nowMs < endMs);
      await this.world.pass(500);
    }
  }

  #require(invariant: string, holds: boolean): void {
    if (holds) return;
    const alarms = this.fleet.nodes.map(({ service }) => service?.node.alarms);
    throw new Violation(invariant, JSON.stringify({ keys: [...this.fleet.bucket.objects.keys()], alarms }));
  }
}

function change(channel: ApiChannel, archive: logsV1.Archive): Promise<unknown> {
  return channel
    .client(logsV1.LogsDefinition)
    .changeLog(logsV1.ChangeLogRequest.fromPartial({ log, archive }), settings);
}

function hasAlarm({ service }: SimulatedNode, kind: string): boolean {
  return service!.node.alarms.some((alarm) => alarm.kind === kind);
}
