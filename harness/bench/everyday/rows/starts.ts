import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ProcessCluster } from '../../../cluster/process-cluster.js';
import { until } from '../../../cluster/waiting.js';
import { prepareNats } from '../../../tools/nats.js';
import { checkEqual, numberedValue } from '../inputs.js';
import { timeOf, trials } from '../measures.js';
import { type Context, type Load, on, type Row, type Side } from '../row.js';
import { commandOf, connectTo, moduleOf, sdkOf } from '../systems/commitlog.js';
import { startAndPublish } from '../systems/nats.js';
import { lastOutput, timeProgram, withoutServers } from '../systems/programs.js';

const commitlog = withoutServers('Commitlog');
const oneNats: Side = on(withoutServers('one NATS'), async () => {
  await prepareNats();
  return trials(() => timeFirstRecord(startAndPublish));
});

export const startRows: readonly Row[] = [
  {
    name: 'starts/help',
    title: '`commitlog --help`',
    commitlog: on(
      commitlog,
      program(({ checkout }) => [...commandOf(checkout), '--help'], 'Usage: commitlog'),
    ),
    peer: on(
      withoutServers('bare Node.js'),
      program(() => script('console.log("hello")'), 'hello'),
    ),
  },
  {
    name: 'starts/import',
    title: 'a program that imports the SDK',
    commitlog: on(
      commitlog,
      importing(({ checkout }) => moduleOf(checkout, 'index')),
    ),
    peer: on(
      withoutServers("NATS' client"),
      importing(() => import.meta.resolve('@nats-io/transport-node')),
    ),
  },
  {
    name: 'starts/dev',
    title: '`commitlog dev`, until it has stored its first record',
    commitlog: on(commitlog, async (_, { checkout }) =>
      trials(() => timeFirstRecord((cluster) => startDev(checkout, cluster))),
    ),
    peer: oneNats,
  },
  {
    name: 'starts/test-cluster-1',
    title: 'a program with a test cluster of one node',
    warmUpFactor: 0,
    commitlog: on(commitlog, testCluster(1)),
    peer: oneNats,
  },
  {
    name: 'starts/test-cluster-3',
    title: 'a program with a test cluster of three nodes',
    target: { figure: 1200 },
    warmUpFactor: 0,
    commitlog: on(commitlog, testCluster(3)),
    peer: oneNats,
  },
];

function importing(urlOf: (context: Context) => string): Load<void> {
  const source = (url: string): string =>
    `import { connect } from ${JSON.stringify(url)}; console.log(typeof connect);`;
  return program((context) => script(source(urlOf(context))), 'function');
}

/** The program starts the nodes, appends a record, reads it, and stops them. */
function testCluster(nodes: number): Load<void> {
  const source = (checkout: string): string => `
    import { connect, text } from ${JSON.stringify(moduleOf(checkout, 'index'))};
    import { createTestCluster } from ${JSON.stringify(moduleOf(checkout, 'testing'))};
    await using cluster = await createTestCluster({ nodes: ${nodes} });
    await using client = await connect({ servers: cluster.addresses, insecure: true, codec: text() });
    const log = client.log('default');
    console.log((await log.get(await log.append('hello'))).value);`;
  return program(({ checkout }) => script(source(checkout)), 'hello');
}

function program(commandIn: (context: Context) => readonly string[], expected: string): Load<void> {
  return async (_, context) =>
    trials(async () => {
      const ms = await timeProgram(context, commandIn(context));
      const output = String(await lastOutput(context));
      if (!output.includes(expected)) throw new Error(`expected "${expected}" in the output, found "${output}"`);
      return ms;
    });
}

function script(source: string): string[] {
  return [process.execPath, '--input-type=module', '--eval', source];
}

/** @param start starts a server in a new directory, and returns the offset of its first record */
async function timeFirstRecord(start: (cluster: ProcessCluster) => Promise<number>): Promise<number> {
  const cluster = await ProcessCluster.create({ nodes: 1, isInsecure: true });
  return await timeOf(async () => checkEqual('as the offset', 0, await start(cluster))).finally(() => cluster.stop());
}

async function startDev(checkout: string, cluster: ProcessCluster): Promise<number> {
  const node = cluster.node('n1');
  cluster.run(node, [...commandOf(checkout), 'dev', '--data-dir', join(cluster.dir, 'data'), '--port', `${node.port}`]);
  // The SDK would wait longer between its attempts.
  const isReady = async (): Promise<boolean> =>
    (await readFile(cluster.logPath(node), 'utf8')).includes(`${node.port}`);
  await until('the node prints its address', isReady, { pauseMs: 5, check: cluster.checkRunning });
  await using client = await connectTo(await sdkOf(checkout), cluster);
  return (await client.log('default').append(numberedValue(0))).offset;
}
