import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { adminV1, logV1 } from '@commitlog/api';
import { freePorts } from '@commitlog/runtime/node';
import { expect, it, onTestFinished } from 'vitest';
import { ProcessCluster } from '../../cluster/process-cluster.js';

it('a node begins new segments although idle connections use all file descriptors that it allows', async () => {
  const [httpPort] = await freePorts(1);
  const cluster = await ProcessCluster.create({
    nodes: 1,
    flags: ['--segment-max-bytes', '1 MiB', '--http-addr', `127.0.0.1:${httpPort}`],
    placeOf: async () => ({ host: '127.0.0.1', command: ['sh', '-c', 'ulimit -n 256 && exec "$@"', 'sh'] }),
  });
  const idle: Socket[] = [];
  onTestFinished(async () => {
    for (const socket of idle) socket.destroy();
    await cluster.stop();
  });
  const [node] = cluster.nodes;
  await cluster.start(node!);
  await cluster.leader();
  const produce = () =>
    cluster
      .client(node!, logV1.LogDefinition)
      .produce({ log: '', record: { value: Buffer.alloc(200_000), offset: 0n, term: 0n, type: 0 } });
  await produce();

  for (const port of [node!.port, httpPort!]) {
    for (let count = 0; count < 300; count += 1) {
      const socket = connect(port, node!.host).on('error', () => {});
      idle.push(socket);
      await once(socket, 'connect');
    }
  }
  for (let count = 0; count < 20; count += 1) await produce();
  const { segments } = await cluster.client(node!, adminV1.AdminServiceDefinition).getLogInfo({ log: '' });
  expect(segments).toBeGreaterThan(3);
});
