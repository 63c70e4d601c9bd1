import { setTimeout as sleep } from 'node:timers/promises';
import type { Commitlog } from '@commitlog/client';
import { showProgress } from '../../../scripts/kit/output.js';
import { kafkajsOf } from '../../cluster/kafka-access.js';
import type { Network } from '../../cluster/network.js';
import type { NodeProcess, ProcessCluster } from '../../cluster/process-cluster.js';
import { connectSdk, loadSdk } from '../../cluster/sdk.js';
import { eventually, until, within } from '../../cluster/waiting.js';
import { pause } from '../stage.js';
import { Bookkeepers, journals } from './bookkeepers.js';
import { type Entry, Ledger, type Verdict } from './ledger.js';
import { type Bank, transferByKafka, transferBySdk } from './tellers.js';

export interface TransactionsOutcome extends Verdict {
  /** Accounts whose readers still wait for a transaction, long after its timeout. */
  readonly hanging: number;
  /** The same as `committed`. */
  readonly acknowledged: number;
  readonly passed: boolean;
}

export interface TransactionsStage {
  readonly cluster: ProcessCluster;
  readonly network: Network;
  /** Default: each fault once on each node. */
  readonly cycles?: number | undefined;
}

/** Each lasts for a while. Requests that wait in a paused or unplugged node then arrive late. */
const faults: readonly ((node: NodeProcess, stage: TransactionsStage) => Promise<void>)[] = [
  async (node, { cluster }) => {
    await cluster.signal(node, 'SIGKILL');
    await pause();
    await cluster.start(node);
  },
  async (node, { cluster }) => {
    await cluster.signal(node, 'SIGSTOP');
    await pause();
    await cluster.signal(node, 'SIGCONT');
  },
  async ({ name }, { cluster, network }) => {
    // Clients still reach the node.
    const others = cluster.nodes.filter((node) => node.name !== name);
    await network.cut(...others.flatMap((other) => [[name, other.name] as const, [other.name, name] as const]));
    await pause();
    await network.heal();
  },
  async ({ name }, { network }) => {
    await network.unplug(name);
    await pause();
    await network.heal();
  },
];

const tellersOfEachKind = 3;
/** Of each kind of client, between two faults. */
const commitsBetween = 30;
/** Shorter than a fault, so that clients repeat requests which a node still has. */
const requestTimeoutMs = 2000;
/** Far above the timeouts of all transactions. */
const hangingMs = 60_000;

/**
 * The SDK and kafkajs transfer money between logs, while nodes are killed, paused and cut off. Each
 * cycle opens another account, which begins as a small log and soon moves. Every other cycle kills
 * a worker that copies the entries into two journals.
 *
 * @param cleanups receives the functions that end what this one has started
 */
export async function runTransactions(
  stage: TransactionsStage,
  cleanups: (() => Promise<void>)[],
): Promise<TransactionsOutcome> {
  const { cluster, cycles = faults.length * cluster.nodes.length } = stage;
  await cluster.untilAllVote();
  const { text } = await loadSdk();
  const client = (await connectSdk(cluster)).withCodec(text());
  // Its calls end during a fault, with the outcome `unknown`.
  const impatient = (await connectSdk(cluster, { deadlineMs: requestTimeoutMs })).withCodec(text());
  const bank: Bank = { ledger: new Ledger(), accounts: [], committed: { sdk: 0, kafka: 0 }, isClosed: false };
  const ended = new AbortController();
  cleanups.push(async () => {
    bank.isClosed = true;
    ended.abort();
    await Promise.all([client.close(), impatient.close()]);
  });
  const all: string[] = [];
  const openAccount = async (): Promise<void> => {
    const account = `account-${all.length}`;
    await eventually(() => client.logs.create(account));
    all.push(account);
    bank.accounts = all.slice(-3);
    void watch(client, account, bank.ledger, ended.signal);
  };
  for (const _ of [1, 2]) await openAccount();
  for (const journal of journals) await client.logs.create(journal);
  const bookkeepers = new Bookkeepers(cluster);
  cleanups.push(async () => bookkeepers.stop());
  const kafka = await kafkajsOf(cluster, { requestTimeout: requestTimeoutMs, retry: { initialRetryTime: 50 } });
  const tellers = Array.from({ length: tellersOfEachKind }, (_, at) => [
    transferBySdk(at === 0 ? impatient : client, bank),
    transferByKafka(kafka, `teller-${at}`, bank),
  ]).flat();
  for (let cycle = 0; cycle < cycles; cycle += 1) {
    showProgress(`transactions: cycle ${cycle + 1} of ${cycles}, committed ${JSON.stringify(bank.committed)}`);
    await openAccount();
    await progress(bank);
    bookkeepers.requireRunning();
    if (cycle % 2 === 1) bookkeepers.replaceOne();
    await faults[cycle % faults.length]!(cluster.nodes[cycle % cluster.nodes.length]!, stage);
  }
  await progress(bank);
  bank.isClosed = true;
  await within(2 * hangingMs, 'the clients', Promise.all(tellers));

  const reads = await Promise.allSettled(
    all.map((account) => eventually(() => entriesOf(client, account), { timeoutMs: hangingMs })),
  );
  const hanging = reads.filter(({ status }) => status === 'rejected').length;
  const entries = reads.flatMap((read) => (read.status === 'fulfilled' ? read.value : []));
  const hasCopied = async (): Promise<boolean> =>
    (await client.groups.describe('bookkeeping')).logs.filter(({ lag }) => lag === 0).length === all.length;
  if (hanging === 0)
    await until('the workers have copied all', hasCopied, { check: () => bookkeepers.requireRunning() });
  // Otherwise a reader that skips entries, or fails at a blank, would pass.
  await until('the readers have seen every entry', () => entries.every((entry) => bank.ledger.hasSeen(entry)));
  const copies = await Promise.all(journals.map((journal) => entriesOf(client, journal)));
  const verdict = bank.ledger.judge(entries, copies);
  const { committed, aborted, lost, duplicated, torn, abortedRead } = verdict;
  const passed = aborted > 0 && lost + duplicated + torn + abortedRead + hanging === 0;
  return { ...verdict, hanging, acknowledged: committed, passed };
}

async function progress({ committed }: Bank): Promise<void> {
  const { sdk, kafka } = committed;
  const hasGrown = (): boolean => Math.min(committed.sdk - sdk, committed.kafka - kafka) >= commitsBetween;
  await until('both kinds of clients commit transfers', hasGrown);
}

/** Follows an account during the faults. Never rejects. */
async function watch(client: Commitlog<string>, account: string, ledger: Ledger, ended: AbortSignal): Promise<void> {
  for (let offset = 0; !ended.aborted; await sleep(100)) {
    try {
      for await (const record of client.log(account).read({ from: { offset }, follow: true })) {
        ledger.see({ account, value: record.value });
        offset = record.offset + 1;
      }
    } catch {
      // The next read continues after the last record.
    }
  }
}

/** A linearizable read waits for all open transactions. A journal has the account as the key. */
async function entriesOf(client: Commitlog<string>, log: string): Promise<Entry[]> {
  const entries: Entry[] = [];
  const options = { consistency: 'linearizable', signal: AbortSignal.timeout(hangingMs) } as const;
  for await (const { key, value } of client.log(log).read(options)) entries.push({ account: `${key ?? log}`, value });
  return entries;
}
