import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { lastLine, packageDirectory, program, typed } from '../command-line.js';
import { oneNode } from '../one-node.js';

const { environment } = oneNode();
/** More than a pipe holds. */
const records = 10_000;

beforeAll(async () => {
  const input = [Buffer.from(`${'x'.repeat(99)}\n`.repeat(records))];
  const { status, err } = await typed(['produce'], { environment, input });
  if (status !== 0) throw new Error(`produce has failed: ${err}`);
});

/** Runs a shell script in which `"$@"` is `commitlog consume` with these arguments. */
function consume(args: readonly string[], script = 'exec "$@"'): ChildProcessWithoutNullStreams {
  const options = { cwd: packageDirectory, env: { ...process.env, ...environment } };
  const child = spawn('sh', ['-c', script, 'sh', process.execPath, program, 'consume', ...args], options);
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function cursorOf(group: string): Promise<number> {
  const { out } = await typed(['group', 'describe', group, '--json'], { environment });
  const { logs = [] } = lastLine(out) as { logs?: { cursor: number }[] };
  return logs[0]?.cursor ?? 0;
}

function completeLines(output: string): number {
  return output.split('\n').length - 1;
}

describe.skipIf(process.platform === 'win32')('output to a file that cannot grow', () => {
  /** The limit on the file size acts like a full disk, and ends within a record. */
  async function consumeIntoSmallFile(...args: string[]): Promise<{ status: unknown; lines: number }> {
    const dir = await mkdtemp(join(tmpdir(), 'commitlog-output-'));
    onTestFinished(() => rm(dir, { recursive: true }));
    const file = join(dir, 'records');
    const [status] = await once(consume(args, `ulimit -f 1; exec "$@" > '${file}'`), 'close');
    return { status, lines: completeLines(await readFile(file, 'utf8')) };
  }

  it('a group continues with the first record that was not written completely', async () => {
    const { status, lines } = await consumeIntoSmallFile('--group', 'export');
    expect({ status, cursor: await cursorOf('export') }).toEqual({ status: 2, cursor: lines });
  });

  it('exits with status 2 if only a part of the last write fits', async () => {
    expect(await consumeIntoSmallFile('--limit', '20')).toMatchObject({ status: 2 });
  });
});

describe.skipIf(process.platform === 'win32')('output to a reader that stalls', () => {
  /** Resolves when the member has stored a cursor, about a second after its output was full. */
  async function stalledMember(group: string): Promise<ChildProcessWithoutNullStreams> {
    const child = consume(['--group', group]);
    await expect.poll(() => cursorOf(group)).toBeGreaterThan(0);
    return child;
  }

  it('the cursor of a killed member is not after the records that it has printed', async () => {
    const child = await stalledMember('killed');
    child.kill('SIGKILL');
    const lines = completeLines(await text(child.stdout));
    expect(lines).toBeLessThan(records);
    expect(await cursorOf('killed')).toBeLessThanOrEqual(lines);
  });

  it('a repeated Ctrl-C ends a member', async () => {
    const child = await stalledMember('interrupted');
    // Signals that arrive together count as one.
    const interrupt = (): unknown => {
      child.kill('SIGINT');
      return child.signalCode;
    };
    await expect.poll(interrupt).toBe('SIGINT');
  });
});
