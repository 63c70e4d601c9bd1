import { describe, expect, it } from 'vitest';
import { readConfiguration, resolveConfiguration } from '../../src/index.js';
import { insecure, problemsOf, yaml } from './problems.js';

function settingsOf(content: string, flags: readonly string[] = insecure) {
  return resolveConfiguration({ flags, file: yaml(content) }).configuration;
}

describe('a YAML file', () => {
  it.each(['1', '007', '1.10', '1e3', '0x10', 'true', '2024-01-01'])('keeps the spelling of the name %s', (name) => {
    const content = `insecure: true\nnode-id: ${name}\ncluster-name: ${name}\n`;
    expect(settingsOf(content, [])).toMatchObject({ 'node-id': name, 'cluster-name': name });
  });

  it('may have anchors, aliases and merge keys', () => {
    const content = `
x-ages: {week: &week 7 d}
defaults: &defaults
  max-age: *week
  max-bytes: 1 GiB
more: &more {max-bytes: 2 GiB}
segment:
  <<: *defaults
  max-age: 1 h
retention:
  <<: [*more, *defaults]
`;
    expect(settingsOf(content)).toMatchObject({
      'segment.max-age': 3_600_000,
      'segment.max-bytes': 2 ** 30,
      'retention.max-age': 7 * 86_400_000,
      'retention.max-bytes': 2 * 2 ** 30,
    });
  });

  it('refuses a setting that is given twice in different spellings', () => {
    const content = 'retention:\n  max-age: 7 d\nretention.max-age: 1 d\n';
    expect(problemsOf({ flags: insecure, file: yaml(content) })).toEqual([
      "retention.max-age (agent.yaml:3): expected one value: agent.yaml:2 has already set 7 d, got '1 d'",
    ]);
  });

  it.each([
    ['a syntax error', 'a: [', /^agent\.yaml:\d+: expected YAML, got '.*'$/],
    ['a tab as indentation', 'tls:\n\tca: x', /^agent\.yaml:2: expected YAML, got/],
    ['a key given twice', 'join: a:1\njoin: b:1', /^agent\.yaml:2: expected YAML, got 'Map keys must be unique'/],
    ['an alias without an anchor', 'join: *nodes', /^agent\.yaml: expected YAML, got 'Unresolved alias.*nodes/],
    ['a map that merges itself', 'tls: &a\n  <<: *a', /^agent\.yaml: expected YAML, got/],
    ['two documents', 'a: 1\n---\nb: 1', /^agent\.yaml:2: expected one YAML document, got 'a second document'/],
    ['a list', '- a\n- b', /^agent\.yaml:1: expected settings, each as "path: value"/],
  ])('names only the cause if it is not settings: %s', (_, content, message) => {
    expect(problemsOf({ file: yaml(content) })).toEqual([expect.stringMatching(message)]);
  });

  it.each([
    ['a value instead of a group', 'tls: yes', /tls \(agent\.yaml:1\): expected settings below it, got 'yes'/],
    ['a group instead of a value', 'listen:\n  port: 3', /listen \(agent\.yaml:1\): expected host:port/],
    [
      'a size that is too large',
      'segment: {max-bytes: 99999999999}',
      /expected a size from 1 MiB to 2 GiB.*got 99999999999/,
    ],
    [
      'a port that is too large',
      'listen: 127.0.0.1:70000',
      /listen \(agent\.yaml:1\): expected host:port, with a port/,
    ],
    [
      'a misspelled key',
      'retention: {maxage: 1 d}',
      /retention\.maxage \(agent\.yaml:1\): expected the path .* \(did you mean retention\.max-age\?\)/,
    ],
  ])('refuses %s', (_, content, message) => {
    expect(problemsOf({ flags: insecure, file: yaml(content) })).toEqual([expect.stringMatching(message)]);
  });
});

describe('readConfiguration', () => {
  const content = 'node-id: n1\ninsecure: true\n# für später\n';
  const read = (bytes: Uint8Array) => readConfiguration(['--config', '-'], { environment: {}, readFile: () => bytes });

  it('reads UTF-8 and UTF-16 with a byte-order mark', async () => {
    const utf16 = Buffer.from(`\ufeff${content}`, 'utf16le');
    for (const bytes of [Buffer.from(`\ufeff${content}`), utf16, Buffer.from(utf16).swap16()]) {
      const { configuration, shown } = await read(bytes);
      expect(configuration['node-id']).toBe('n1');
      expect(shown).toContainEqual({ path: 'node-id', value: 'n1', origin: 'standard input:1' });
    }
  });

  it('refuses two files', async () => {
    const reading = readConfiguration(['--config', 'a', '--config=b'], { environment: {}, readFile: () => content });
    await expect(reading).rejects.toThrow('--config: expected one YAML file, got a and b');
  });
});

describe('invisible characters in a YAML file', () => {
  it.each([
    ['tls:\n\u00a0\u00a0ca: x', /^agent\.yaml:2: .* column 1, got 'a no-break space \(U\+00A0\)'/],
    ['node-id:\u00a0n1', /^agent\.yaml:1: .* column 9, got 'a no-break space/],
    ['insecure: true\nnode-id:\u00a0n1\nbootstrap: true', /^agent\.yaml:2: .*no-break space/],
    ['node-id\u200b: n1', /an invisible character \(U\+200B\)/],
    ['insecure: true\rnode-id: n1\r', /expected line ends of LF or CR LF, got 'CR alone'/],
    ['# a node\rinsecure: true\r', /CR alone/],
  ])('are named first as the cause in %j', (content, cause) => {
    expect(problemsOf({ file: yaml(content) })[0]).toMatch(cause);
  });

  it('are not blamed for a mistake elsewhere', () => {
    const file = yaml('data-dir: a\u00a0b\r\nbootstrap: perhaps # a\u00a0b\r\n');
    expect(problemsOf({ flags: insecure, file })).toEqual([expect.stringContaining('perhaps')]);
  });

  it('cause a warning if CR hides optional settings', () => {
    const { warnings } = resolveConfiguration({ flags: insecure, file: yaml('# a node\rbootstrap: true\r') });
    expect(warnings).toEqual([expect.stringContaining('CR alone')]);
  });
});
