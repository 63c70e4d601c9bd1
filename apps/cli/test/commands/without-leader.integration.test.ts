import { createTestCluster, type TestCluster } from '@commitlog/agent';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { lastLine, type Result, type TypedOptions, typed } from '../command-line.js';

let cluster: TestCluster;
let servers: string;

beforeAll(async () => {
  cluster = await createTestCluster({ nodes: 3 });
  servers = cluster.addresses.join(',');
});

afterAll(() => cluster.stop());

const run = (args: readonly string[], input: TypedOptions['input'] = [], options: TypedOptions = {}): Promise<Result> =>
  typed(args, { environment: { COMMITLOG_INSECURE: 'true', COMMITLOG_SERVERS: servers }, input, ...options });

async function values(): Promise<string[]> {
  const { out } = await run(['consume', '--linearizable', '--deadline', '60s']);
  return out.split('\n').slice(0, -1);
}

async function followers(): Promise<string[]> {
  const leader = await cluster.leader();
  return [...cluster.agents.keys()].filter((node) => cluster.agents.get(node) !== leader);
}

it('produce reports exactly what is in the log after the quorum was lost', async () => {
  // More than the client has in flight, so that some records are never sent.
  const lines = Array.from({ length: 30_000 }, (_, at) => `line ${at + 1} ${'.'.repeat(1000)}`);
  const chunks = lines.map((line) => Buffer.from(`${line}\n`));
  const stopped = await followers();
  let stopping: Promise<unknown> | undefined;
  async function* input(): AsyncGenerator<Uint8Array> {
    yield Buffer.concat(chunks.slice(0, 10_000));
    stopping = Promise.all(stopped.map((node) => cluster.stopNode(node)));
    await stopping;
    for (const chunk of chunks.slice(10_000)) yield chunk;
  }
  let onErr: (text: string) => void = () => {};
  const waiting = new Promise<void>((resolve) => {
    onErr = (text) => text.includes('Waiting for the acknowledgement') && resolve();
  });
  const produced = run(['produce', '--json', '--deadline', '2s'], input(), { onErr });
  // After its deadline, produce waits for the cluster, to learn what is in the log.
  await Promise.race([waiting, produced]);
  if (stopping !== undefined) await stopping.then(() => Promise.all(stopped.map((node) => cluster.startNode(node))));
  const { status, out, err } = await produced;
  // What is in the log is known only after the wait.
  expect(err).not.toMatch(/is in the log.*Waiting/s);
  expect(status).toBe(3);
  const { error } = lastLine(out) as { error: { appendedLines: number; possibleLines: number } };
  expect(error.possibleLines).toBe(error.appendedLines);
  expect(await values()).toEqual(lines.slice(0, error.appendedLines));

  const rest = Buffer.concat(chunks.slice(error.appendedLines));
  expect(await run(['produce', '--deadline', '60s'], [rest])).toMatchObject({ status: 0 });
  expect(await values()).toEqual(lines);
});

it('consume prints what there is, and reports that no leader has confirmed the end', async () => {
  await run(['produce', '--deadline', '60s'], [Buffer.from('last\n')]);
  for (const node of await followers()) await cluster.stopNode(node);
  servers = cluster.addresses.join(',');
  for (const from of [
    ['--from', 'start'],
    ['--last', '3'],
  ]) {
    const { status, out, err } = await run(['consume', ...from, '--deadline', '6s']);
    expect({ status, err }).toEqual({
      status: 3,
      err: expect.stringMatching(/^commitlog: .*no leader could confirm the end of the log/m),
    });
    expect(out).toMatch(/^last$/m);
  }
});
