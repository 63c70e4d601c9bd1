/**
 * Checks the ways to run Commitlog in production.
 *
 *     pnpm test:deploy [--json] [NAME…]
 *
 * With --json, the last line of standard output is `{ "systemd": { "ok", … }, "dashboards": … }`.
 * A check that cannot run on this machine has `"ok": false` and `skipped` with the reason. The exit
 * status is 0 if at least one check ran and all that ran have passed.
 */
import { parseArgs } from 'node:util';
import { MissingTool } from './tools.js';

/** What a check has measured. It throws an error if something is wrong. */
type Check = () => Promise<Readonly<Record<string, unknown>>>;

const checks: Readonly<Record<string, Check>> = {
  image: async () => (await import('./image.js')).checkImage(),
  compose: async () => (await import('./compose.js')).checkCompose(),
  helm: async () => (await import('./helm.js')).checkHelm(),
  scale: async () => (await import('./scale.js')).checkScale(),
  systemd: async () => (await import('./systemd.js')).checkSystemd(),
  dashboards: async () => (await import('./monitoring.js')).checkMonitoring(),
  backup: async () => (await import('./backup.js')).checkBackup(),
};

const { values, positionals } = parseArgs({ allowPositionals: true, options: { json: { type: 'boolean' } } });
const unknown = positionals.filter((name) => !(name in checks));
if (unknown.length > 0) {
  console.error(`expected names of ${Object.keys(checks).join(', ')}, got ${unknown.join(', ')}`);
  process.exit(2);
}

const results: Record<string, { readonly ok: boolean; readonly skipped?: string; readonly seconds?: number }> = {};
for (const [name, check] of Object.entries(checks)) {
  if (positionals.length > 0 && !positionals.includes(name)) continue;
  const started = performance.now();
  try {
    const measured = await check();
    const seconds = Math.round((performance.now() - started) / 100) / 10;
    results[name] = { ok: true, ...measured, seconds };
    console.log(`passed ${name}: ${JSON.stringify(measured)}, ${seconds} s`);
  } catch (error) {
    if (error instanceof MissingTool) {
      results[name] = { ok: false, skipped: error.message };
      console.log(`skipped ${name}: ${error.message}`);
    } else {
      results[name] = { ok: false };
      console.log(`FAILED ${name}:`, error);
    }
  }
}
if (values.json) console.log(JSON.stringify(results));
const ran = Object.values(results).filter(({ skipped }) => skipped === undefined);
process.exit(ran.length > 0 && ran.every(({ ok }) => ok) ? 0 : 1);
