/**
 * The check of a client library. Each library has a small program in `programs/`, with three
 * commands. Their lines have fields that are separated by tabs, and `NULL` is a null value.
 *
 * - `version` prints the library's version.
 * - `produce TOPIC NAME=VALUE…` reads lines `CODEC KEY VALUE`. It sends them idempotently, with
 *   the header `codec` and partitioned by murmur2. For each it prints `ack PARTITION OFFSET`. With
 *   `transactional.id`, it commits one transaction for each codec.
 * - `consume TOPIC NAME=VALUE…` is a member of a group until its input ends, and commits often. It
 *   prints `assigned PARTITION`, `revoked PARTITION` and
 *   `record PARTITION OFFSET KEY VALUE HEADERS`.
 */

import assert from 'node:assert/strict';
import { runCommand } from '../cluster/command-line.js';
import type { Properties } from '../cluster/kafka-access.js';
import { checkMonitoring } from './monitoring.js';
import type { Program } from './program.js';
import { administer, committedOffsets, createTopic, partitionOf } from './topics.js';
import type { Trial } from './trial.js';

export interface Client {
  readonly command: readonly string[];
  readonly codecs: readonly string[];
  /** The names of its settings. Default: those of librdkafka. */
  readonly dialect?: 'java';
  /** The settings for cooperative assignment. Default: it assigns eagerly. */
  readonly cooperative?: Properties;
  /** Whether it knows `group.protocol=consumer`. Its program then takes `^…` as a pattern. */
  readonly hasConsumerProtocol?: boolean;
  /** Whether its program passes on any setting. Static members and transactions need that. */
  readonly takesAnySetting?: boolean;
}

const partitions = [0, 1, 2, 3, 4, 5];
/** Enough for all partitions. */
const keys = Array.from({ length: 16 }, (_, index) => `key-${index}`);

export async function checkClient(client: Client, trial: Trial): Promise<void> {
  const allow = ['--log', '*', '--allow', 'produce,consume', '--group', '*'];
  const token = (await runCommand(trial.target.cluster, ['token', 'create', ...allow])).trim();
  const access = trial.target.access[client.dialect ?? 'librdkafka'];
  await checkRebalances(await Topic.create(trial.name, client, trial), access.certificate, access.token(token));
  if (client.dialect === 'java') await checkMonitoring(client.command, trial);
  if (client.hasConsumerProtocol) {
    await checkConsumerProtocol(
      await Topic.create(`${trial.name}-new`, client, trial),
      access.certificate,
      access.token(token),
    );
  }
  if (!client.takesAnySetting) return;
  await checkTransactions(await Topic.create(`${trial.name}-transactions`, client, trial), access.token(token));
  await checkStaticMembers(await Topic.create(`${trial.name}-static`, client, trial), access.certificate);
}

/** A second member joins, and the first leaves. */
async function checkRebalances(topic: Topic, certificate: Properties, token: Properties): Promise<void> {
  const { cooperative } = topic.client;
  const first = topic.join({ ...certificate, ...cooperative });
  await topic.produce(certificate);
  await topic.consumedBy(first);

  const second = topic.join({ ...token, ...cooperative });
  await topic.sharedBy(first, second);
  if (cooperative) assert.deepEqual(revokedFrom(first), ownedBy(second), 'expected that only moved partitions stop');
  await topic.produce(token);
  await topic.consumedBy(first, second);

  await first.finish();
  await topic.sharedBy(second);
  await topic.produce(certificate);
  await topic.consumedBy(second);
  await second.finish();
  topic.verify();
}

/** A rolling restart changes to the new protocol, and back. One member subscribes by a pattern. */
async function checkConsumerProtocol(topic: Topic, certificate: Properties, token: Properties): Promise<void> {
  const protocol = { 'group.protocol': 'consumer' };
  const classic = topic.join({ ...certificate, ...topic.client.cooperative });
  await topic.produce(certificate);
  await topic.consumedBy(classic);

  const first = topic.join({ ...certificate, ...protocol });
  await topic.sharedBy(classic, first);
  assert.deepEqual(revokedFrom(classic), ownedBy(first), 'expected that only moved partitions stop');
  await topic.assignedBy('uniform');
  await classic.finish();
  await topic.sharedBy(first);

  const second = topic.join({ ...token, ...protocol }, { isByPattern: true });
  await topic.sharedBy(first, second);
  assert.deepEqual(revokedFrom(first), ownedBy(second), 'expected that only moved partitions stop');
  await topic.produce(certificate);
  await topic.consumedBy(first, second);
  await first.finish();

  const last = topic.join(certificate);
  await topic.sharedBy(second, last);
  await second.finish();
  await topic.sharedBy(last);
  await topic.produce(certificate);
  await topic.consumedBy(last);
  await last.finish();
  topic.verify();
}

/** The group's leader restarts without a rebalance, which would revoke all partitions. */
async function checkStaticMembers(topic: Topic, certificate: Properties): Promise<void> {
  const join = (id: string): Program =>
    topic.join({ ...certificate, 'group.instance.id': id, 'session.timeout.ms': 120_000 });
  const leader = join('leader');
  await topic.sharedBy(leader);
  const other = join('other');
  await topic.sharedBy(leader, other);
  const revoked = revokedFrom(other);

  await leader.finish();
  const successor = join('leader');
  await topic.sharedBy(successor, other);
  await topic.produce(certificate);
  await topic.consumedBy(successor, other);
  assert.deepEqual(revokedFrom(other), revoked, 'expected no rebalance when a static member restarts');
  await Promise.all([successor.finish(), other.finish()]);
  topic.verify();
}

/** Successive producers with one transactional id commit, and a waiting consumer gets it all. */
async function checkTransactions(topic: Topic, token: Properties): Promise<void> {
  const member = topic.join({ ...token, 'isolation.level': 'read_committed' });
  await topic.produce({ ...token, 'transactional.id': 'writer' });
  await topic.consumedBy(member);
  await member.finish();
  topic.verify();
}

/** A topic with one group, and the records that were acknowledged. */
class Topic {
  readonly client: Client;
  readonly #name: string;
  readonly #trial: Trial;
  /** For each partition, the lines that consumers must print. */
  readonly #expected = partitions.map((): string[] => []);
  readonly #members: Program[] = [];
  #round = 0;

  private constructor(name: string, client: Client, trial: Trial) {
    this.#name = name;
    this.client = client;
    this.#trial = trial;
  }

  static async create(name: string, client: Client, trial: Trial): Promise<Topic> {
    await createTopic(trial.target, name, partitions.length);
    return new Topic(name, client, trial);
  }

  /** Sends records with each codec to each partition, and checks the acknowledged offsets. */
  async produce(settings: Properties): Promise<void> {
    const text = `round ${++this.#round}, größer ${'and compressible '.repeat(10)}`;
    const records = this.client.codecs.flatMap((codec) =>
      keys.flatMap((key) => [`${text}1`, 'NULL', `${text}2`].map((value) => ({ codec, key, value }))),
    );
    const input = records.map(({ codec, key, value }) => `${codec}\t${key}\t${value}\n`).join('');
    const output = await this.#start('produce', settings).finish(input);
    const acks = records.map(({ codec, key, value }) => {
      const partition = partitionOf(key, partitions.length);
      const place = `${partition}\t${this.#expected[partition]!.length}`;
      this.#expected[partition]!.push(`record\t${place}\t${key}\t${value}\tcodec=${codec}`);
      return `ack\t${place}`;
    });
    assert.deepEqual(output.split('\n').sort(), acks.sort());
  }

  join(settings: Properties, { isByPattern = false } = {}): Program {
    const topic = isByPattern ? `^${this.#name}\\d*$` : this.#name;
    const member = this.#start('consume', { ...settings, 'group.id': this.#name }, topic);
    this.#members.push(member);
    return member;
  }

  /** Waits until the group is stable with this assignor. */
  async assignedBy(assignor: string): Promise<void> {
    await this.#trial.eventually(async () => {
      const { groups } = await administer(this.#trial.target, (admin) => admin.describeGroups([this.#name]));
      assert.equal(groups[0]?.protocol, assignor);
    });
  }

  /** Waits until these members have equal shares of the partitions. */
  async sharedBy(...members: readonly Program[]): Promise<void> {
    await this.#trial.eventually(() => {
      assert.deepEqual(sorted(members.flatMap(ownedBy)), partitions, 'expected one owner for each partition');
      for (const member of members) assert.equal(ownedBy(member).length, partitions.length / members.length);
    });
  }

  /** Waits until these members have read and committed the last records of their partitions. */
  async consumedBy(...members: readonly Program[]): Promise<void> {
    await this.sharedBy(...members);
    await this.#trial.eventually(async () => {
      for (const member of members) {
        for (const partition of ownedBy(member)) {
          const last = member.lines.findLast((line) => line.startsWith(`record\t${partition}\t`));
          assert.equal(last, this.#expected[partition]!.at(-1));
        }
      }
      const ends = this.#expected.map(({ length }) => length);
      assert.deepEqual(await committedOffsets(this.#trial.target, this.#name, this.#name), ends);
    });
  }

  /** The members have read each acknowledged record once, in order, and nothing else. */
  verify(): void {
    const lines = this.#members.flatMap((member) => member.lines);
    const read = partitions.map((partition) => lines.filter((line) => line.startsWith(`record\t${partition}\t`)));
    assert.deepEqual(read, this.#expected);
  }

  #start(command: string, settings: Properties, topic = this.#name): Program {
    const args = Object.entries(settings).map(([name, value]) => `${name}=${value}`);
    return this.#trial.start([...this.client.command, command, topic, ...args]);
  }
}

function ownedBy({ lines }: Program): number[] {
  const lastEvent = (partition: number): string | undefined =>
    lines.findLast((line) => line === `assigned\t${partition}` || line === `revoked\t${partition}`);
  return partitions.filter((partition) => lastEvent(partition)?.startsWith('assigned'));
}

/** With one entry for each revocation. */
function revokedFrom({ lines }: Program): number[] {
  return sorted(lines.filter((line) => line.startsWith('revoked\t')).map((line) => Number(line.split('\t')[1])));
}

function sorted(numbers: readonly number[]): number[] {
  return numbers.toSorted((a, b) => a - b);
}
