/**
 * Checks the language of comments, messages and docs: words that make a sentence hard to read, and
 * lines that are too long. `pnpm lint` runs it. Paths as arguments restrict it to those folders.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** Each pattern, and what to write instead. */
const words = /** @type {const} */ ([
  [/\b(whoever|whomever|whom)\b/i, 'name the subject: "the caller", "a client that …"'],
  [/\b(nobody|no-one|somebody|everybody|anybody)\b/i, 'name the subject: "no client", "all nodes"'],
  [/\bwhatever\b/i, 'say what it is, or "any"'],
  [/\banew\b/i, '"again"'],
  [/\b(for ever|as it were|therein|all the same|by then)\b/i, 'a plain sentence without it'],
  [/\bso many\b/i, '"this many", "the number of", or the number itself'],
  [/\bbeside\b/i, '"next to", "in addition to" or "during"'],
  [/\bunless told\b/i, '"default"'],
  [/\b(is|are|were) believed\b/i, '"trusted" or "accepted"'],
]);

const columnsMax = 100;

/** @typedef {{ path: string, line: number, problem: string }} Finding */

/**
 * The text of a Markdown file that has to wrap. Tables, headings, links and code blocks are exempt.
 *
 * @type {(lines: readonly string[]) => (line: string, index: number) => boolean}
 */
function wrapsInMarkdown(lines) {
  let isCode = false;
  const wraps = lines.map((line) => {
    const isFence = /^\s*(```|~~~)/.test(line);
    if (isFence) isCode = !isCode;
    return !isCode && !isFence && !/^\s*(\||#|!?\[|<|---)/.test(line) && !/\]\([^)]*$|https?:/.test(line);
  });
  return (_line, index) => wraps[index] ?? false;
}

const wrapsInSource = (/** @type {string} */ line) =>
  /^\s*(\/\/|\/?\*)(?! {4})/.test(line) && !/https?:|@(ts|type|param|returns|throws|typedef)\b/.test(line);

/** @type {(path: string, text: string) => Finding[]} */
export function findingsIn(path, text) {
  const lines = text.split('\n');
  const wraps = path.endsWith('.md') ? wrapsInMarkdown(lines) : wrapsInSource;
  return lines.flatMap((line, index) => {
    // A literal of one word, such as `'nobody'`, is a value that programs compare.
    const prose = path.endsWith('.md') ? line : line.replace(/'\w+'/g, '');
    const problems = words.flatMap(([pattern, instead]) => {
      const found = pattern.exec(prose);
      return found ? [`"${found[0]}": write ${instead}`] : [];
    });
    if (line.length > columnsMax && wraps(line, index)) {
      problems.push(`${line.length} columns: wrap comments and text at ${columnsMax}`);
    }
    return problems.map((problem) => ({ path, line: index + 1, problem }));
  });
}

/** @returns {string[]} the files that git knows or would add, without generated ones */
function files() {
  const patterns = [
    '*.ts',
    '*.mjs',
    '*.md',
    '*.proto',
    ':!**/generated/**',
    ':!scripts/lint/language.mjs',
    ':!scripts/test/language.integration.test.ts',
  ];
  const options = ['ls-files', '--cached', '--others', '--exclude-standard', '--', ...patterns];
  return execFileSync('git', options, { encoding: 'utf8', maxBuffer: 2 ** 26 })
    .split('\n')
    .filter((path) => path !== '' && existsSync(path));
}

const isBelow = (/** @type {string} */ path) => (/** @type {string} */ folder) =>
  path === folder || path.startsWith(`${folder.replace(/\/$/, '')}/`);

/** Checks the files below the given folders. Default: all. */
function main(/** @type {readonly string[]} */ folders) {
  const paths = files().filter((path) => folders.length === 0 || folders.some(isBelow(path)));
  const findings = paths.flatMap((path) => findingsIn(path, readFileSync(path, 'utf8')));
  for (const { path, line, problem } of findings) console.error(`${path}:${line}: ${problem}`);
  console.log(`language: ${paths.length} files, ${findings.length} problems`);
  process.exitCode = findings.length === 0 && paths.length > 0 ? 0 : 1;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) main(process.argv.slice(2));
