import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createAgent } from '@commitlog/agent';
import { freePorts } from '@commitlog/runtime/node';
import { describe, expect, it } from 'vitest';
import { commitlog, lastLine, scratch, typed } from '../command-line.js';
import { someLog } from '../some-log.js';

async function flipByte(path: string, at: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[at]! ^= 0xff;
  await writeFile(path, bytes);
}

async function segmentsIn(dir: string): Promise<string[]> {
  return (await readdir(dir)).filter((name) => name.endsWith('.log')).map((name) => join(dir, name));
}

it('an intact log has exit status 0', async () => {
  const dir = await someLog();
  const { status, out, err } = await commitlog(['log', 'verify', dir]);
  expect(out).toMatch(
    /^sound: 4 segments, 129 batches, 129 records, [\d.]+ KiB in .*; everything can be read as it was written\n$/,
  );
  expect({ status, err }).toEqual({ status: 0, err: '' });
});

it('a flipped byte has exit status 1, with the unreadable indexes and advice', async () => {
  const dir = await someLog();
  const [first, second] = await segmentsIn(dir);
  await flipByte(first!, 64 + 70);
  await flipByte(second!, 64 + 8);
  const { status, out, err } = await commitlog(['log', 'verify', dir]);
  expect(out).toMatch(/^damaged: 4 segments, 127 batches/);
  expect(out.match(/^damage {2}\d{20}-\d\.log: from byte 64 on, .*$/gm)).toHaveLength(2);
  expect(out).toMatch(/^Unreadable: index 1, 35\. Everything else can be read\./m);
  expect(out).toContain('restore the directory from a backup');
  expect({ status, err }).toEqual({ status: 1, err: '' });
});

it('--json prints findings and counts as one object', async () => {
  const dir = await someLog();
  const [first] = await segmentsIn(dir);
  await flipByte(first!, 64 + 70);
  const { status, out } = await typed(['log', 'verify', dir, '--json']);
  expect(status).toBe(1);
  const report = lastLine(out);
  expect(report).toMatchObject({ dir, isSound: false, segments: 4, batches: 128, records: 128 });
  expect(report.findings).toMatchObject([{ severity: 'damage', firstIndex: 1, lastIndex: 1 }]);
  expect(report.bytes).toBeTypeOf('number');
  expect(report.ms).toBeTypeOf('number');
});

it('a problem that the next start repairs is a note', async () => {
  const dir = await someLog();
  const names = await readdir(dir);
  await flipByte(join(dir, names.find((name) => name.endsWith('.index'))!), 30);
  await writeFile(join(dir, 'mine.txt'), 'a foreign file');
  const { status, out } = await typed(['log', 'verify', dir]);
  expect(status).toBe(0);
  expect(out).toMatch(/^sound: /);
  expect(out).toMatch(/^note {4}\d{20}-1\.index: the index is damaged/m);
  expect(out).toMatch(/^note {4}mine\.txt: not a file of the log/m);
  expect(out).not.toContain('Unreadable');
});

describe('damage beyond a missing range', () => {
  it('a damaged manifest has exit status 1', async () => {
    const dir = await someLog();
    await flipByte(join(dir, 'MANIFEST'), 20);
    const { status, out, err } = await typed(['log', 'verify', dir, '--json']);
    expect(status).toBe(1);
    expect(err).toMatch(/^commitlog: .*MANIFEST is damaged: its checksum is wrong\. .*\n$/);
    expect(lastLine(out)).toMatchObject({ error: { code: 'corrupt' } });
  });

  it('a missing segment makes all of its indexes unreadable', async () => {
    const dir = await someLog();
    await rm((await segmentsIn(dir))[1]!);
    const { status, out } = await typed(['log', 'verify', dir]);
    expect(status).toBe(1);
    expect(out).toMatch(/^Unreadable: index 35 to \d+\./m);
  });
});

describe('refuses other directories with exit status 2', () => {
  it('an empty directory', async () => {
    const { dir } = await scratch();
    const { status, out, err } = await typed(['log', 'verify', dir]);
    expect({ status, out }).toEqual({ status: 2, out: '' });
    expect(err).toMatch(/^commitlog: there is no log in .*\n$/);
  });

  it('a missing directory', async () => {
    const { dir } = await scratch();
    const { status, err } = await typed(['log', 'verify', join(dir, 'nothing')]);
    expect(status).toBe(2);
    expect(err.trimEnd().split('\n')).toHaveLength(1);
  });
});

describe('the data directory of an agent', () => {
  /** @param use runs while the agent serves, with its address */
  async function dataDirectory(use: (address: string) => Promise<void> = async () => {}): Promise<string> {
    const { dir } = await scratch();
    const agent = createAgent({
      'node-id': 'n1',
      'data-dir': dir,
      listen: `127.0.0.1:${(await freePorts(1))[0]}`,
      'admin-addr': '127.0.0.1:0',
      insecure: true,
      bootstrap: true,
      'bootstrap-wait': '0 s',
    });
    await agent.start();
    await use(agent.address);
    await agent.stop();
    return dir;
  }

  it('finds an altered byte in any file of an agent that was stopped', async () => {
    const dir = await dataDirectory();
    expect(await typed(['log', 'verify', dir])).toMatchObject({ status: 0, out: expect.stringMatching(/^sound: /) });
    for (const file of ['IDENTITY', 'MEMBERSHIP', 'logs/default/CONFIGURATIONS']) {
      await flipByte(join(dir, file), 12);
      const { status, out } = await typed(['log', 'verify', dir]);
      expect({ status, out }).toEqual({ status: 1, out: expect.stringMatching(new RegExp(`^damage  ${file}: `, 'm')) });
      await flipByte(join(dir, file), 12);
    }
    await rm(join(dir, 'IDENTITY'));
    const { out } = await typed(['log', 'verify', dir]);
    expect(out).toMatch(/^damage {2}IDENTITY: is missing next to a log/m);
    expect(out).toContain('Keep the directory as it is until you have a sound copy');
  });

  it('checks every log, and says which one is damaged', async () => {
    const dir = await dataDirectory(async (address) => {
      const flags = ['--insecure', '--servers', address, '--deadline', '60s'];
      // The first one shares a Raft group, and the second one has its own.
      for (const [log, replicas] of Object.entries({ orders: '3', 'shops/eu': '1' })) {
        await typed(['log', 'create', log, '--replicas', replicas, ...flags]);
        const input = [Buffer.from('tea\nmilk\n')];
        expect(await typed(['produce', '--log', log, ...flags], { input })).toMatchObject({ status: 0 });
      }
    });
    const sound = lastLine((await typed(['log', 'verify', dir, '--json'])).out);
    expect(sound).toMatchObject({ isSound: true, records: 4 });
    const [one, other] = (await readdir(join(dir, 'logs'))).filter((name) => name !== 'default');
    const [segment] = await segmentsIn(join(dir, 'logs', one!, 'log'));
    await flipByte(segment!, 64 + 70);
    await flipByte(join(dir, 'logs', other!, 'log/MANIFEST'), 20);
    const { status, out } = await typed(['log', 'verify', dir]);
    expect(status).toBe(1);
    expect(out).toMatch(new RegExp(`^damage {2}logs/${one}/log/\\d+-1\\.log: `, 'm'));
    expect(out).toMatch(new RegExp(`^damage {2}logs/${other}/log/MANIFEST: `, 'm'));
  });
});
