import { logsV1, logV1 } from '@commitlog/api';
import { forEachNumber } from '../../../scripts/kit/load.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { eventually } from '../../cluster/waiting.js';

const smallValue = Buffer.alloc(256, 'x');
/** Together more than the 8 MiB that make a log busy. */
const largeValues = Array.from({ length: 10 }, () => Buffer.alloc(1_000_000, 'x'));
/** A call that takes longer is repeated on another node. */
const attemptMs = 5000;
const retryMs = 20;
/** Time after which a call that fails all the time ends the benchmark. */
const patienceMs = 120_000;

/** Clients that call all running nodes in turn, and repeat what fails. */
export interface Clients {
  /** Creates logs, and appends a record to each. */
  create(logs: readonly string[]): Promise<void>;
  append(log: string): Promise<void>;
  /** Appends so much that the log gets a Raft group of its own. */
  grow(log: string): Promise<void>;
  /** Reads the first record of each log through one node. */
  read(logs: readonly string[], node: NodeProcess): Promise<void>;
  leadersOf(logs: readonly string[]): Promise<ReadonlyMap<string, NodeProcess>>;
}

/** @param parallel number of clients that work at the same time */
export function clientsOf(cluster: ProcessCluster, parallel: number): Clients {
  let turn = 0;
  const next = (): NodeProcess => {
    turn += 1;
    return cluster.running[turn % cluster.running.length]!;
  };
  const settings = { timeoutMs: attemptMs };
  const logOn = (node: NodeProcess) => cluster.client(node, logV1.LogDefinition);
  const each = (logs: readonly string[], work: (log: string) => Promise<void>): Promise<void> =>
    forEachNumber({ count: logs.length, inFlight: parallel }, (at) => work(logs[at]!));
  const append = async (log: string, value = smallValue): Promise<void> => {
    await persist(() => logOn(next()).produce({ log, record: { value, offset: 0n, term: 0n, type: 0 } }, settings));
  };
  return {
    append,
    grow: async (log) => {
      for (const value of largeValues) await append(log, value);
    },
    create: (logs) =>
      each(logs, async (log) => {
        const request = logsV1.CreateLogRequest.fromPartial({ log });
        await persist(() => cluster.client(next(), logsV1.LogsDefinition).createLog(request, settings));
        await append(log);
      }),
    read: async (logs, node) => {
      // A new connection: the others wait before they connect again to a node that was down.
      const reader = cluster.client(node, logV1.LogDefinition, 'reader');
      await each(logs, async (log) => {
        await persist(() => reader.consume({ log, offset: 0n }, settings));
      });
    },
    leadersOf: async (logs) => {
      const leaders = new Map<string, NodeProcess>();
      await each(logs, async (log) => {
        const leader = await persist(async () => {
          const { servers } = await logOn(next()).getServers({ log }, settings);
          const found = servers.find(({ isLeader }) => isLeader);
          if (found === undefined) throw new Error(`${log} has no leader`);
          return cluster.node(found.id);
        });
        leaders.set(log, leader);
      });
      return leaders;
    },
  };
}

function persist<T>(call: () => Promise<T>): Promise<T> {
  return eventually(call, { timeoutMs: patienceMs, pauseMs: retryMs });
}
