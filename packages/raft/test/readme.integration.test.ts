import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { mutants } from '../sim/mutants/mutants.js';
import { scenarios } from '../sim/scenarios/table.js';

const packageDirectory = fileURLToPath(new URL('..', import.meta.url));
const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');
const readme = read('README.md');
const example = read('examples/counter.ts');

describe('the README', () => {
  it('has the example word for word, in at most 25 lines', () => {
    expect(readme).toContain(`\`\`\`ts\n${example}\`\`\``);
    expect(example.trimEnd().split('\n').length).toBeLessThanOrEqual(25);
  });

  it('has the output of the example', () => {
    const args = ['--conditions=@commitlog/source', '--import', 'tsx', 'examples/counter.ts'];
    const printed = execFileSync(process.execPath, args, { cwd: packageDirectory, encoding: 'utf8' });
    expect(readme).toContain(`\`\`\`\n${printed}\`\`\``);
  });

  it('has the number of scenarios and planted bugs', () => {
    expect(readme).toContain(`${scenarios.length} named scenarios`);
    expect(readme).toContain(`${mutants.length} planted bugs`);
  });
});

describe('the page about the simulation', () => {
  it('names existing files', () => {
    const page = read('../../docs/internals/raft-simulation.md');
    const named = [...page.matchAll(/`(packages\/[\w./-]+)`/g)].map(([, path]) => path!);
    expect(named.length).toBeGreaterThan(8);
    for (const path of named)
      expect([path, existsSync(new URL(`../../../${path}`, import.meta.url))]).toEqual([path, true]);
  });
});
