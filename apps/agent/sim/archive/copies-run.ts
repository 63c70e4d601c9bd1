import { type BucketFault, SimulatedBucket } from '@commitlog/bucket/simulated';
import type { CatalogLog } from '@commitlog/catalog';
import { ClusterArchive, firstClaims, foundArchive, keys } from '@commitlog/catalog';
import type { ArchiveComponents } from '@commitlog/replicated-log';
import { Violation, type World } from '@commitlog/simulation/cluster';
import { CopyableStore } from './copyable-store.js';

const clusterId = 'cluster';
const roundMs = 10_000;
const afterMs = 1000;
/** Enough for the 12 rounds that a deletion waits for. */
const waitRounds = 25;
/** More than the tokens that a cluster remembers. */
const deniedRounds = 110;
const faults: readonly BucketFault[] = [
  'hang',
  'hang-after',
  'fail-before',
  'fail-after',
  'late',
  'short-page',
  'deny',
];
const log: CatalogLog = {
  id: 'log',
  name: 'orders',
  group: 'first',
  state: 'active',
  createdMs: 0,
  settings: { replicas: 3, retention: {}, archive: { afterMs } },
};

/** The claims of a cluster, and those of its copies, which are made in the middle of rounds. */
export class CopiesRun {
  readonly #world: World;
  readonly #bucket: SimulatedBucket;
  readonly #store: CopyableStore = new CopyableStore();
  #original: ClusterArchive;

  constructor(world: World) {
    this.#world = world;
    this.#bucket = new SimulatedBucket({ latencyMs: 1000, pageSize: 2 }, world);
    this.#original = this.#start(this.#store);
  }

  async run(): Promise<void> {
    await Promise.all([foundArchive(this.#bucket, clusterId), this.#world.pass(roundMs)]);
    this.#store.put(firstClaims());
    this.#putLog(log);
    await this.#failAlone();
    await this.#denyDeletions();
    for (const event of ['none', 'outage', 'late original'] as const) await this.#copy(event);
    await this.#recover();
    this.#original.stop();
  }

  /** Two nodes of one cluster both believe that they lead, and their requests fail. */
  async #failAlone(): Promise<void> {
    const { random } = this.#world;
    const rival = this.#start(this.#store);
    this.#bucket.faultOf = () => (random.chance(0.2) ? random.pick(faults) : undefined);
    this.#store.isFailing = () => random.chance(0.1);
    await this.#during(2 * waitRounds, 'no alarm without a copy', async () => !isShared(this.#original));
    rival.stop();
    this.#bucket.faultOf = () => undefined;
    this.#store.isFailing = () => false;
    await this.#world.pass(waitRounds * roundMs);
    check('old claims are deleted', this.#claims.length <= 3);
  }

  /** The cluster loses the right to delete. Later, a copy has that right. */
  async #denyDeletions(): Promise<void> {
    const denying = new SimulatedBucket({ objects: this.#bucket.objects }, this.#world);
    denying.faultOf = ({ method }) => (method === 'delete' ? 'deny' : undefined);
    this.#restart(denying);
    await this.#during(deniedRounds, 'its own claims raise no alarm', async () => !isShared(this.#original));
    check('a denied deletion is reported', this.#original.problems.unreachable !== undefined);
    const copy = this.#start(this.#store.copy());
    await this.#world.pass(waitRounds * roundMs);
    check('a copy sees a cluster that cannot delete', isShared(copy));
    copy.stop();
    this.#restart();
    await this.#world.pass(roundMs);
    this.#deleteClaims();
    await this.#world.pass(waitRounds * roundMs);
  }

  async #copy(event: 'none' | 'outage' | 'late original'): Promise<void> {
    const world = this.#world;
    await world.pass(world.random.below(2 * roundMs));
    const copy = this.#start(this.#store.copy());
    const replicas = [replicaOn(this.#original), replicaOn(copy)];
    // Both trim at once.
    const { round: noted } = await replicas[0]!.writeNote(1);
    const keepObjects = (rounds: number): Promise<void> =>
      this.#during(rounds, 'no deletion while there is a copy', async () => {
        const answers = await Promise.all(replicas.map((replica) => replica.mayDelete(noted)));
        return !answers.includes(true);
      });
    if (event === 'outage') {
      this.#bucket.faultOf = ({ method }) => (method === 'list' ? 'deny' : undefined);
      await keepObjects(waitRounds);
      this.#bucket.faultOf = () => undefined;
    } else if (event === 'late original') {
      this.#original.stop();
      await keepObjects(8);
      this.#original = this.#start(this.#store);
    }
    await keepObjects(waitRounds);
    check('both clusters raise the alarm', isShared(this.#original) && isShared(copy));
    // An operator errs, and later stops the copy.
    this.#deleteClaims();
    await keepObjects(waitRounds);
    copy.stop();
    await keepObjects(waitRounds);
    this.#deleteClaims();
    await world.pass(waitRounds * roundMs);
    check('deletion resumes', !isShared(this.#original) && (await replicaOn(this.#original).mayDelete(noted)));
  }

  async #recover(): Promise<void> {
    await replicaOn(this.#original).writeNote(2);
    this.#restart();
    const replica = replicaOn(this.#original);
    check('a note outlasts its process', (await replica.readNote())?.offset === 2);
    check('a current replica uploads', await replica.isCurrent(afterMs));
    const recovered = { ...log, group: 'second' };
    this.#putLog(recovered);
    check('a fenced replica changes nothing', !(await replica.mayDelete(0)) && !(await replica.isCurrent(afterMs)));
    const successor = replicaOn(this.#original, recovered);
    check('a new group waits again', (await successor.readNote()) === undefined);
    await successor.writeNote(3);
    await replica.writeNote(4);
    check('a fenced replica stores no note', (await successor.readNote())?.offset === 3);
  }

  get #claims(): readonly string[] {
    return [...this.#bucket.objects.keys()].filter((key) => key.includes('/claims/'));
  }

  #deleteClaims(): void {
    for (const key of this.#claims) this.#bucket.objects.delete(key);
  }

  #putLog(record: CatalogLog): void {
    this.#store.put({ key: keys.log(record.id), value: Buffer.from(JSON.stringify(record)) });
  }

  #restart(bucket?: SimulatedBucket): void {
    this.#original.stop();
    this.#original = this.#start(this.#store, bucket);
  }

  #start({ store }: CopyableStore, bucket: SimulatedBucket = this.#bucket): ClusterArchive {
    const { clock, random } = this.#world;
    const logger = { debug() {}, info() {}, warn() {}, error() {} };
    const archive = new ClusterArchive(
      { clusterId, node: 'a', readBytesMax: 2 ** 24, roundMs },
      {
        bucket,
        store,
        isLeader: () => true,
        // Copies with the original's address are the harder case.
        nodes: () => [{ id: 'a', isVoter: true, address: 'a:7654' }],
        nodesToRescue: () => [],
        isRemoved: () => false,
        sendProbe: async () => '',
        clock,
        random,
        logger,
      },
    );
    archive.use.note(log);
    archive.start();
    return archive;
  }

  async #during(rounds: number, invariant: string, holds: () => Promise<boolean>): Promise<void> {
    for (let round = 0; round < rounds; round += 1) {
      check(invariant, await holds());
      await this.#world.pass(roundMs);
    }
  }
}

function replicaOn(archive: ClusterArchive, described: CatalogLog = log): ArchiveComponents {
  return archive.componentsOf(described, () => described);
}

function isShared({ problems }: ClusterArchive): boolean {
  return problems.foreignClaim !== undefined;
}

function check(invariant: string, holds: boolean): void {
  if (!holds) throw new Violation(invariant, 'in the claims of copied clusters');
}
