import { featuresOf, peerProtocol } from '@commitlog/api/peer';
import { type CatalogLog, LogChanges, type PendingSeal, SystemCatalog } from '@commitlog/catalog';
import { SealDelivery, Sealer, type SendSeal } from '@commitlog/catalog/test/internals.js';
import { defaultEntry } from '@commitlog/catalog/test/logs/test-system.js';
import type { LogNodes } from '@commitlog/catalog/test/replicas/log-nodes.js';
import type { SystemStore } from '@commitlog/cluster';
import { nodeOf } from '@commitlog/raft';
import { encodeBatch } from '@commitlog/record';
import { Wakeup } from '@commitlog/runtime';
import { AppendScheduler } from '../../src/append/scheduler.js';
import type { Broker, ReadOptions, Session } from '../../src/index.js';
import { Admission } from '../../src/requests/admission.js';
import { LogRequests } from '../../src/requests/log-requests.js';
import { LogRouter } from '../../src/routing/log-router.js';
import { brokerWith, caller, readAll } from '../test-broker.js';

/** The catalog and the sealer of a node `s`, which stores no log. */
export class SealingNode {
  readonly sealer: Sealer;
  readonly catalog: SystemCatalog;
  /** The nodes that never answer this one. */
  readonly outOfReach: Set<string> = new Set();

  constructor({ system, running }: LogNodes) {
    const { store, clock, random } = system;
    const deliveryOn = (node: string, send: SendSeal): SealDelivery =>
      new SealDelivery({ groupOf: (id) => running.get(node)?.replicas.groupOf(id), sendSeal: send });
    const passOn: SendSeal = async (node, request) =>
      running.has(node) && (await deliveryOn(node, passOn).deliver(request));
    const sendSeal: SendSeal = (node, request) =>
      this.outOfReach.has(node) ? new Promise(() => {}) : passOn(node, request);
    this.sealer = new Sealer({
      ...{ self: 's', store, clock, sendSeal, delivery: deliveryOn('s', sendSeal) },
      ...{ nodes: () => system.nodes.keys(), isLeader: () => true },
      logger: { debug() {}, info() {}, warn() {}, error() {} },
    });
    const components = {
      ...{ store, clock, random: random.fork('sealing'), nodes: () => system.nodes },
      defaultEntry: () => defaultEntry,
      completeSeal: (seal: PendingSeal) => this.sealer.complete(seal),
    };
    this.catalog = new SystemCatalog(components);
  }
}

interface Services {
  readonly broker: Broker;
  readonly session: Session;
  readonly admission: Admission;
  /** Appends HTTP requests without confirming the name first. */
  readonly requests: LogRequests;
}

/** The services of the node that leads a log, with this copy of the catalog. */
export async function servicesOfLeader(nodes: LogNodes, log: CatalogLog, store: SystemStore): Promise<Services> {
  const { clock, random } = nodes.system;
  const leader = await nodes.leader(log);
  const self = nodeOf(leader.member.self);
  const { replicas } = nodes.running.get(self)!;
  const logs = { catalog: nodes.system.catalogOn(store), replicas, changes: new LogChanges({ clock }) };
  const parts = {
    self,
    clock,
    random,
    logs,
    main: leader,
    wakeup: new Wakeup({ clock }),
    features: featuresOf(() => peerProtocol.max),
  };
  const broker = brokerWith(parts);
  const router = new LogRouter({ ...parts, liveness: { isDown: () => false } } as never);
  const admission = new Admission({
    ...parts,
    router,
    uses: { use() {} },
    placements: { noteWrite: () => undefined },
    scheduleAdmission: { admit: (_log, _records, _terms, append) => append(undefined) },
  });
  const scheduler = new AppendScheduler({ ...parts, router });
  const requests = new LogRequests({ ...parts, router, admission, scheduler } as never);
  return { broker, session: broker.session(caller), admission, requests };
}

const value = Buffer.from('late');

export function readFrom(offset: number): ReadOptions {
  return { from: { offset }, linearizable: true };
}

/** The calls that a deleted log must refuse. */
export const routes: Readonly<Record<string, (services: Services, log: string) => Promise<unknown>>> = {
  produce: ({ session }, log) => session.appendValue({ log }, value),
  append: ({ session }, log) => session.append({ log }, encodeBatch([{ value }])),
  request: ({ requests }, name) => requests.append({ name, id: undefined }, { records: [{ value }] }, caller),
  read: ({ session }, log) => readAll(session.read({ log }, readFrom(0))),
  readPastEnd: ({ session }, log) => readAll(session.read({ log }, readFrom(99))),
};
