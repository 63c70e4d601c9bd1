import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { SeededRandom } from '@commitlog/simulation';
import { diesWithParent } from '../../../cluster/isolation.js';
import { writeJavaSettings } from '../../../cluster/kafka-access.js';
import { javaProgram } from '../../../kafka-clients/installers.js';
import { Checker } from '../../../load/checker.js';
import type { Numbered, Outcome } from '../../../load/ledger.js';
import { pause } from '../../../load/load.js';
import type { Part, World } from '../actor.js';
import type { PromisedLog } from '../model.js';

const transactionMsMax = 30_000;

/** Compiles the Java program, unless it is in the cache. Returns the command that starts it. */
export function installKafkaPrograms(): Promise<string[]> {
  return javaProgram(fileURLToPath(new URL('KafkaPrograms.java', import.meta.url)));
}

/** Java's consumer on `orders`, and a producer that, like Flink, always has a transaction. */
export async function kafka(world: World, random: SeededRandom): Promise<Part> {
  const { cluster, model, writers } = world;
  const errors = openSync(join(cluster.dir, 'java.log'), 'a');
  const [program, ...args] = [...diesWithParent, ...(await installKafkaPrograms()), await writeJavaSettings(cluster)];
  const java = spawn(program, args, { stdio: ['pipe', 'pipe', errors] });
  closeSync(errors);
  cluster.stopped.addEventListener('abort', () => java.kill('SIGKILL'));
  java.stdin!.on('error', () => {
    // The exit is reported.
  });
  const lines = createInterface({ input: java.stdout! });
  java.once('exit', () => cluster.stopped.aborted || model.report('stuck', 'the Java program has ended: see java.log'));

  // Kafka promises no order of a key across a growth, and a group may repeat records.
  const consumed = new Checker(model.orders.ledger);
  lines.on('line', (line) => {
    if (!line.startsWith('consumed ')) return void lines.emit('outcome', line);
    const record = JSON.parse(line.slice('consumed '.length)) as Numbered;
    if (consumed.note(record) === 'invented') model.reportRecords('duplicated', 'Java got an aborted record', [record]);
  });
  const tell = (line: string): void => void java.stdin!.write(`${line}\n`);
  writers.repeat(0, (signal) => transact(world, { tell, lines, random, signal }));
  return { finish: () => model.catchUp("Java's consumer", consumed) };
}

interface Producer {
  readonly tell: (line: string) => void;
  readonly lines: Interface;
  readonly random: SeededRandom;
  /** Ends the transaction early. */
  readonly signal: AbortSignal;
}

/** Each transaction writes to `customers`, and every second one also holds back `orders/0`. */
async function transact({ model, durationMs, note }: World, { tell, lines, random, signal }: Producer): Promise<void> {
  const logs = random.chance(0.5) ? [model.customers, model.orders] : [model.customers];
  const isAborted = random.chance(0.25);
  const beganMs = performance.now();
  const sent: [PromisedLog, Numbered][] = [];
  note(`Java begins a transaction in ${logs.map(({ name }) => name).join(' and ')}`);
  do {
    for (const log of logs) {
      const record = log.ledger.take('kafka')[0]!;
      sent.push([log, record]);
      tell(`send ${log.name} ${record.key} ${JSON.stringify(record)}`);
    }
    await pause(1000, signal);
  } while (!signal.aborted && performance.now() - beganMs < Math.min(transactionMsMax, durationMs / 3));
  tell(isAborted ? 'abort' : 'commit');
  const [line] = (await once(lines, 'outcome')) as [string];
  note(`Java's transaction: ${line}`);
  const outcomes: Record<string, Outcome> = { committed: 'acknowledged', aborted: 'refused' };
  for (const [log, record] of sent) log.ledger.note(record, outcomes[line] ?? 'optional');
  const purged = logs.find(({ absence }) => absence.wasSince(beganMs));
  if (line in outcomes) return;
  model.reportError("Java's producer", purged, beganMs, line);
  // The job restarts, also at the end of the run. Otherwise readers would wait for the timeout.
  tell('abort');
  const [restart] = (await once(lines, 'outcome')) as [string];
  if (restart !== 'aborted') model.report('stuck', `Java's producer cannot restart: ${restart}`);
}
