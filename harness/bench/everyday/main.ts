/**
 * Times everyday calls, each next to the system that a user would pick instead, and checks their
 * results. It needs `redis-server`, `kcat`, Go and a JDK. The first run installs the other peers.
 *
 *     pnpm bench everyday [FLAGS]
 *
 *     --only A,B           rows such as `reads/page`, areas such as `reads`, or `targets` for the
 *                          rows that have a target. Default: all
 *     --skip A,B           leaves out rows or areas
 *     --list               prints the chosen rows, and runs nothing
 *     --baseline CHECKOUT  another checkout as a further side, built with `npm run prepare`
 *     --rounds N           measured slices of each side. Default: 5
 *     --slice-ms N         a slice has at least one call, so it can take longer. Default: 300
 *     --warm-up-ms N       of each side in each row. Rows with a JVM take a multiple. Default: 900
 *     --scale PERCENT      size of the inputs. The titles are those of 100. Default: 100
 *     --json               prints the result as JSON, in the last line of standard output
 *
 * There is one node without TLS, unless a title says otherwise. The sides take turns. The time of a
 * slice is the median of its calls, one at a time. Redis has `appendfsync always`, and NATS has
 * `sync_interval: always`, which leaves out deletions and acknowledgements. Kafka does not sync.
 *
 * Kafka's JVMs get only seconds to warm up, which favours Commitlog, most of all in the area
 * `clients`. `pnpm bench pipeline --cases 12x64` runs that load until the rates are level.
 *
 * Each row is printed when it ends. After a failure, the other sides and rows continue, and the
 * exit status is 1. A missed target is no failure. Ctrl-C prints the result so far.
 *
 * The JSON has `scale`, the `seconds` of each area, and `rows`. Each row has:
 *
 *     name, title, unit           the unit is `ms` or `/s`
 *     commitlog, baseline, peer   `system`, and `median`, `min` and `max` of the slices, or `null`
 *     speed                       `toBaseline` and `toPeer`, which are above 1 if Commitlog is faster
 *     target                      `text`, `limit` and `isMet`, or `null`
 *     failures                    the error of each side that has failed
 */
import { resolve } from 'node:path';
import { anyText, integer, readFlags, toggle } from '../../../scripts/kit/flags.js';
import { stepPrinter } from '../../../scripts/kit/output.js';
import { rounded } from '../../../scripts/kit/statistics.js';
import { exitOnInterrupt } from '../../cluster/interrupt.js';
import { commitlogServers } from '../comparison/servers.js';
import { type Result, resultOf, resultText } from './report.js';
import { Runner } from './runner.js';
import { areaOf, chosenRows } from './table.js';

const flags = readFlags(
  'pnpm bench everyday',
  {
    only: anyText('A,B'),
    skip: anyText('A,B'),
    list: toggle,
    baseline: anyText('CHECKOUT'),
    rounds: integer({ min: 1, max: 100, default: 5 }),
    sliceMs: integer({ min: 1, max: 60_000, default: 300 }),
    warmUpMs: integer({ min: 0, max: 600_000, default: 900 }),
    scale: integer({ min: 1, max: 1000, default: 100 }, 'PERCENT'),
  },
  chosenRows,
);
const rows = chosenRows(flags);
if (flags.list) {
  for (const { name, title } of rows) console.log(`${name.padEnd(32)}${title}`);
  process.exit(0);
}
const baseline = flags.baseline && resolve(flags.baseline);
if (baseline !== undefined) {
  await commitlogServers(baseline)
    .prepare()
    .catch((error: Error) => {
      console.error(error.message);
      process.exit(2);
    });
}

const say = stepPrinter(flags);
const results: Result[] = [];
const seconds: Record<string, number> = {};
// The clients run in this process, and source maps would slow down each of their stack traces.
process.setSourceMapsEnabled(false);
// A client can fail outside of any call, for example after its servers have stopped.
process.on('uncaughtException', (error) => console.error(`outside of a call: ${error.stack ?? error}`));
exitOnInterrupt();
process.on('exit', () => {
  say(`seconds: ${JSON.stringify(seconds)}`);
  if (flags.json) console.log(JSON.stringify({ scale: flags.scale, seconds, rows: results }));
});

const runner = new Runner({ ...flags, baseline });
for (const [at, row] of rows.entries()) {
  const beganMs = performance.now();
  const result = resultOf(row, await runner.measure(row), results);
  results.push(result);
  say(`${resultText(result)}\n`);
  await runner.keepOnlyFor(rows.slice(at + 1));
  seconds[areaOf(row)] = rounded((seconds[areaOf(row)] ?? 0) + (performance.now() - beganMs) / 1000, 1);
}
process.exit(results.some(({ failures }) => failures.length > 0) ? 1 : 0);
