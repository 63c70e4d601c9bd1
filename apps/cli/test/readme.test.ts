import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const readme = read('README.md');

describe('the README at the top', () => {
  it('links to a tutorial with the tested example of the client', () => {
    const example = read('apps/client/examples/in-a-test.ts')
      .replace('@commitlog/agent', 'commitlog/testing')
      .replace('@commitlog/client', 'commitlog');
    expect(read('docs/start.md')).toContain(`\`\`\`ts\n${example}\`\`\``);
  });

  it('links to a tutorial with the commands for a cluster of three, at most eight', () => {
    const commands = read('apps/cli/examples/three-nodes.sh');
    expect(readme).toContain('(docs/start.md)');
    expect(read('docs/start.md')).toContain(`\`\`\`sh\n${commands}\`\`\``);
    expect(commands.trimEnd().split('\n').length).toBeLessThanOrEqual(8);
  });
});

describe.each([
  'README.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'docs/README.md',
  'docs/architecture.md',
  'docs/benchmarks.md',
  'docs/compaction.md',
  'docs/concepts.md',
  'docs/start.md',
  'docs/testing.md',
  'docs/internals/log-format.md',
  'docs/operations.md',
  'docs/deploy.md',
  'docs/secure.md',
  'docs/monitor.md',
  'docs/change.md',
  'docs/upgrade.md',
  'docs/limits.md',
  'docs/recover.md',
  'apps/cli/README.md',
  'packages/log/README.md',
])('%s', (page) => {
  it('links to what exists', () => {
    const links = [...read(page).matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map(([, link]) => link!);
    expect(links.length).toBeGreaterThan(0);
    for (const link of links) expect([link, existsSync(join(root, dirname(page), link))]).toEqual([link, true]);
  });

  it('names source files that exist', () => {
    for (const [, path] of read(page).matchAll(/`((?:apps|packages|scripts)\/[^`\s]+)`/g))
      expect([path, existsSync(join(root, path!))]).toEqual([path, true]);
  });

  it('names scripts that exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    for (const [, name] of read(page).matchAll(/npm run (?:-s )?([\w:-]+)/g)) expect(scripts).toHaveProperty([name!]);
  });
});
