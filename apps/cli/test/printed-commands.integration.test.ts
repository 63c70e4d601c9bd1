import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { lastLine, scratch, typed } from './command-line.js';
import { oneNode } from './one-node.js';

const node = oneNode();
const connection = (): string[] => ['--servers', node.environment.COMMITLOG_SERVERS!, '--insecure'];

/** The arguments that a shell passes to the first command in a text. */
function advisedIn(text: string): string[] {
  const [command] = /(?<=`)commitlog [^`]+|(?<=: )commitlog .+/.exec(text)!;
  const script = `commitlog() { printf '%s\\0' "$@"; }; ${command}`;
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).split('\0').slice(0, -1);
}

it('the advice in a result has the connection flags of the user', async () => {
  const { out } = await typed(['log', 'create', 'orders', ...connection()]);
  const produced = await typed(advisedIn(out), { input: [Buffer.from('tea\n')] });
  expect(produced).toMatchObject({ status: 0, err: '' });
  expect((await typed(['consume', '--log', 'orders', ...connection()])).out).toBe('tea\n');
});

it("the advice in a server's error has them too, except in JSON", async () => {
  const { out, err } = await typed(['log', 'describe', 'missing', '--json', ...connection()]);
  expect(lastLine(out)).toMatchObject({
    error: { message: expect.stringContaining('`commitlog log create missing`') },
  });
  expect((await typed(advisedIn(err))).out).toContain('created the log "missing"');
});

it('advice names the context, and quotes the directory', async () => {
  const { dir } = await scratch();
  const environment = { HOME: dir };
  const cwd = `${dir}/it's $HOME; "a b"`;
  await typed(['context', 'add', 'here', ...connection()], { environment });
  const { out } = await typed(['-C', cwd, 'log', 'create', 'audit', '--context', 'here'], { environment });
  expect(advisedIn(out)).toEqual(['produce', '--log', 'audit', '--cwd', cwd, '--context', 'here']);
});

it('advice repeats nothing from the environment', async () => {
  const { out } = await typed(['log', 'create', 'plain'], { environment: node.environment });
  expect(advisedIn(out)).toEqual(['produce', '--log', 'plain']);
});
