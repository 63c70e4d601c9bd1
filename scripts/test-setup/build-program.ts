import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** Builds the program that users install, unless it is up to date. Runs once, before all tests. */
export function setup(): void {
  execFileSync(process.execPath, [fileURLToPath(new URL('../build/prepare.mjs', import.meta.url)), '--no-types']);
}
