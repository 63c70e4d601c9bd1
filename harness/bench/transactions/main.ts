/**
 * Commits transactions with Kafka's Java client, to Commitlog and to Kafka in turns.
 * docs/benchmarks.md describes the method.
 *
 * With --json the last line of standard output is `{ "commitlog", "kafka", "failures" }`. Each
 * system has `{ "perSecond", "p50Ms", "slices" }`, or is `null` if it was not measured.
 */
import { fileURLToPath } from 'node:url';
import { integer, readFlags } from '../../../scripts/kit/flags.js';
import { medianBy } from '../../../scripts/kit/statistics.js';
import type { Driver } from '../comparison/driver.js';
import { settle } from '../comparison/meter.js';
import { runComparison } from '../comparison/program.js';
import { byJavaClient, commitlogServers, kafkaServers } from '../comparison/servers.js';
import { type Started, startSystem } from '../comparison/system.js';
import { Turns } from '../comparison/turns.js';

interface Slice {
  readonly perSecond: number;
  readonly p50Ms: number;
}

const flags = readFlags('pnpm bench transactions', {
  producers: integer({ min: 1, max: 1024, default: 32 }),
  /** Load of each system before the first slice. Kafka's JVMs gain speed for minutes. */
  warmUp: integer({ min: 0, max: 600, default: 180 }, 'SECONDS'),
  slices: integer({ min: 1, max: 100, default: 7 }),
});
const [passMs, leadInMs, sliceMs, answerMsMax] = [15_000, 1000, 4000, 180_000];
const source = fileURLToPath(new URL('KafkaTransactions.java', import.meta.url));
const systems = {
  commitlog: byJavaClient(commitlogServers(fileURLToPath(new URL('../../..', import.meta.url))), source),
  kafka: byJavaClient(kafkaServers, source),
};
type Name = keyof typeof systems;
const slices: Record<Name, Slice[]> = { commitlog: [], kafka: [] };
const turns = new Turns((name: Name) => startSystem(systems[name]));

await runComparison(flags, {
  names: ['commitlog', 'kafka'],
  turns,
  systemOf: (name) => systems[name],
  async run(names) {
    // An idle Node.js process discards compiled code, so the systems take turns from the start.
    for (let warmMs = 0; warmMs < 1000 * flags.warmUp; warmMs += passMs) {
      for (const name of names) await takeTurn(name, 'warm-up', passMs);
    }
    for (let slice = 0; slice < flags.slices; slice++) {
      for (const name of slice % 2 === 0 ? names : names.toReversed()) {
        slices[name].push(...(await takeTurn(name, 'slice', sliceMs)));
      }
    }
  },
  result: () => ({ commitlog: summaryOf(slices.commitlog), kafka: summaryOf(slices.kafka) }),
  printTables: () =>
    console.table({ commitlog: summaryOf(slices.commitlog), kafka: summaryOf(slices.kafka) }, ['perSecond', 'p50Ms']),
});

/** @returns nothing after a failure */
async function takeTurn(name: Name, kind: string, ms: number): Promise<Slice[]> {
  const measured: Slice[] = [];
  const hasSucceeded = await turns.attempt(`${name}, ${kind}`, async () => {
    const system = await turns.warm(name, ({ client }) => client.ask(`open ${flags.producers}`, answerMsMax));
    await load(system, leadInMs);
    const slice = await load(system, ms);
    system.cluster.checkRunning();
    turns.say(`${name}, ${kind}: ${slice.perSecond} transactions/s, p50 ${slice.p50Ms} ms`);
    measured.push(slice);
    await settle(system.cluster);
  });
  if (!hasSucceeded) await turns.stop(name);
  return measured;
}

function load({ client }: Started<Driver>, ms: number): Promise<Slice> {
  return client.ask(`load ${ms}`, ms + answerMsMax);
}

/** The slice with the median rate. */
function summaryOf(own: readonly Slice[]): (Slice & { readonly slices: readonly Slice[] }) | null {
  return own.length === 0 ? null : { ...medianBy(own, ({ perSecond }) => perSecond), slices: own };
}
