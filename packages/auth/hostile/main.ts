/**
 * Attacks a real server in its own process over real sockets: bad input for TLS, authentication,
 * access control and messages. After each case the server must still run, with bounded memory, and
 * serve Alice on an open and on a new connection.
 *
 *     pnpm --filter @commitlog/auth test:hostile [--only TEXT] [--json]
 *
 * With --json the last line of standard output is `{ "cases": [{ "name", "passed" }…], "skipped":
 * [{ "name", "reason" }…], "seconds" }`. Cases that need a missing program are skipped.
 */
import { parseArgs } from 'node:util';
import type { Case } from './case.js';
import { accessCases } from './cases/access.js';
import { fileCases } from './cases/files.js';
import { handshakeCases } from './cases/handshake.js';
import { identityCases } from './cases/identity.js';
import { messageCases } from './cases/messages.js';
import { oneFlightCases } from './cases/one-flight.js';
import { reflectionCases } from './cases/reflection.js';
import { streamCases } from './cases/streams.js';
import { Ground } from './ground.js';

/** Maximum growth of the server's memory in use after a case, in MB. */
const heldMbMax = 24;
/**
 * Maximum growth of the server's memory during a case, in MB: for a hundred messages of 2 MiB, and
 * as much garbage. Without a limit on messages it would grow by twice that. The heap has its own
 * limit.
 */
const peakMbMax = 512;

interface Outcome {
  readonly name: string;
  readonly passed: boolean;
}

interface Skipped {
  readonly name: string;
  readonly reason: string;
}

const flags = readFlags();
const began = performance.now();
const others = [
  ...oneFlightCases,
  ...identityCases,
  ...accessCases,
  ...fileCases,
  ...messageCases,
  ...streamCases,
  ...reflectionCases,
];
const outcomes: Outcome[] = [];
const skipped: Skipped[] = [];
// The first ones mostly wait until the server closes a connection.
await Promise.all([runAll(handshakeCases), runAll(others)]);
const passed = outcomes.filter((outcome) => outcome.passed).length;
const seconds = Math.round((performance.now() - began) / 1000);
if (flags.isJson) console.log(JSON.stringify({ cases: outcomes, skipped, seconds }));
else console.log(`${passed} passed, ${outcomes.length - passed} failed, ${skipped.length} skipped, in ${seconds} s`);
process.exitCode = passed === outcomes.length && passed > 0 ? 0 : 1;

/** Runs cases one after the other, against a server of their own. */
async function runAll(all: readonly Case[]): Promise<void> {
  const cases = all.filter(({ name }) => name.includes(flags.only));
  if (cases.length === 0) return;
  const ground = await Ground.make();
  try {
    const base = await settle(ground);
    for (const [at, { name, run }] of cases.entries()) {
      show(`${at + 1} of ${cases.length}: ${name}`);
      await judge(name, async () => {
        const { rssMb } = await ground.memory();
        const reason = await run(ground);
        await requireUnharmed(ground, { heldMb: base.heldMb, rssMb });
        return reason;
      });
    }
  } finally {
    await ground.remove();
  }
}

async function judge(name: string, attempt: () => Promise<string | undefined>): Promise<void> {
  try {
    const reason = await attempt();
    if (reason === undefined) {
      say(`passed   ${name}`);
      outcomes.push({ name, passed: true });
    } else {
      say(`SKIPPED  ${name}: ${reason}`);
      skipped.push({ name, reason });
    }
  } catch (error) {
    say(`FAILED   ${name}: ${error instanceof Error ? error.stack : error}`);
    outcomes.push({ name, passed: false });
  }
}

/** Returns the server's memory after a few hundred valid requests. */
async function settle(ground: Ground): Promise<{ heldMb: number }> {
  for (let time = 0; time < 100; time += 1) await ground.callAsAlice();
  return ground.memory();
}

async function requireUnharmed(ground: Ground, before: { heldMb: number; rssMb: number }): Promise<void> {
  await ground.callAsAlice();
  const { heldMb, peakMb } = await ground.memory();
  if (heldMb > before.heldMb + heldMbMax) {
    throw new Error(`the server uses ${heldMb.toFixed(0)} MB, and used ${before.heldMb.toFixed(0)} MB at the start`);
  }
  if (peakMb > before.rssMb + peakMbMax) {
    throw new Error(`the server used up to ${peakMb.toFixed(0)} MB, and ${before.rssMb.toFixed(0)} MB before`);
  }
}

function say(line: string): void {
  show('');
  console.log(line);
}

function show(what: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${what}`);
}

function readFlags() {
  try {
    const { values } = parseArgs({
      options: { only: { type: 'string', default: '' }, json: { type: 'boolean', default: false } },
    });
    return { only: values.only, isJson: values.json };
  } catch (error) {
    console.error(`${(error as Error).message}\nusage: test:hostile [--only TEXT] [--json]`);
    process.exit(2);
  }
}
