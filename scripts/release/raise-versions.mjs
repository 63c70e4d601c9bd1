/**
 * Raises the versions of all packages that the changesets name, and writes their changelogs. The
 * text of a changeset goes only to the first package that it names. Changesets' own changelogs are
 * turned off, because they repeat the text in each package and list every updated dependency.
 */
import { execSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, workspacePackages } from '../workspace.mjs';

/** Every version has a section, because the release workflow copies it into its pull request. */
const noEntries = '- The changes are in the changelogs of other packages.';

// Read these first: `changeset version` deletes the changesets.
const changesets = readChangesets();
const versionsBefore = new Map(readPackages().map(({ name, version }) => [name, version]));
execSync('changeset version', { cwd: root, stdio: 'inherit' });

const raised = readPackages().filter(({ name, version }) => version !== versionsBefore.get(name));
// A private package gets no new version, so a text goes to the next package instead of being lost.
const raisedNames = new Set(raised.map(({ name }) => name));
for (const released of raised) {
  const entries = changesets
    .filter(({ names }) => names.find((name) => raisedNames.has(name)) === released.name)
    .map(({ text }) => `- ${text.replaceAll(/\n(?=.)/g, '\n  ')}`);
  addSection(released, entries.length > 0 ? entries.join('\n') : noEntries);
}

function readPackages() {
  return workspacePackages().map(({ folder }) => {
    /** @type {{ name: string, version: string }} */
    const { name, version } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8'));
    return { folder, name, version };
  });
}

/** Returns the text of each changeset, and the names of its packages in their written order. */
function readChangesets() {
  const folder = join(root, '.changeset');
  const files = readdirSync(folder).filter((file) => file.endsWith('.md') && file !== 'README.md');
  return files.sort().map((file) => {
    const [, header, text] = /^\s*---(.*?)\n---(.*)$/s.exec(readFileSync(join(folder, file), 'utf8')) ?? [];
    if (header === undefined || text === undefined)
      throw new Error(`expected .changeset/${file} to begin with its packages, between two lines of ---`);
    return { names: header.match(/[\w@/.-]+(?=['"]?\s*:)/g) ?? [], text: text.trim() };
  });
}

/**
 * Adds a version below the title of a package's changelog.
 * @param {{ folder: string, name: string, version: string }} released
 * @param {string} entries
 */
function addSection({ folder, name, version }, entries) {
  const path = join(root, folder, 'CHANGELOG.md');
  const earlier = existsSync(path) ? readFileSync(path, 'utf8').replace(/^# .*\n/, '') : '';
  writeFileSync(path, `# ${name}\n\n## ${version}\n\n${entries}\n${earlier}`);
}
