import { describe, expect, it } from 'vitest';
import { findingsIn } from '../lint/language.mjs';

const linesOf = (path: string, text: string): number[] => findingsIn(path, text).map(({ line }) => line);
const long = 'word '.repeat(25);

describe('the language rule', () => {
  it.each([
    ['a comment', 'source.ts', '// Whoever waits is told.'],
    ['a message', 'source.ts', "throw new Error('nobody answers');"],
    ['a document', 'page.md', 'The file is read anew.'],
    ['a definition', 'log.proto', '// 10 s unless told.'],
  ])('reports a planted word in %s', (_where, path, text) => {
    expect(linesOf(path, `\n${text}\n`)).toEqual([2]);
  });

  it('says what to write instead', () => {
    expect(findingsIn('page.md', 'Read it anew.')[0]!.problem).toBe('"anew": write "again"');
  });

  it('reports long lines of comments and Markdown text', () => {
    expect(linesOf('source.ts', ` * ${long}`)).toEqual([1]);
    expect(linesOf('page.md', long)).toEqual([1]);
  });

  it('accepts a listed word as a value in code', () => {
    expect(linesOf('source.ts', "if (kind === 'nobody') return;")).toEqual([]);
  });

  it('accepts long tables, links and code', () => {
    expect(linesOf('page.md', `| ${long} |\n[${long}](page.md)\n\`\`\`sh\n${long}\n\`\`\`\n`)).toEqual([]);
    expect(linesOf('source.ts', `const text = '${long}';`)).toEqual([]);
  });
});
