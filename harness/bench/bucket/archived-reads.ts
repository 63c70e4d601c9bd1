/** The speed of one reader of an archived log, and the memory of its node. */
import assert from 'node:assert/strict';
import type { S3Server } from '@commitlog/bucket/test-server';
import { runCommand } from '../../cluster/command-line.js';
import { installedProgram, ProcessCluster, withoutElections } from '../../cluster/process-cluster.js';
import { peakRssMbOf } from '../../cluster/process-use.js';
import { connectSdk } from '../../cluster/sdk.js';
import { until } from '../../cluster/waiting.js';
import { figuresOf, type Measurement } from './figures.js';
import { timePlainTransfers, timeRead } from './programs.js';
import { appendRandom } from './random-records.js';

/** `disk` is a log without an archive, and `delayed` is the bucket behind the proxy. */
const places = ['disk', 'bucket', 'delayed'] as const;
type Place = (typeof places)[number];

/** Measures all places in rounds, and then the delayed bucket once with ten times the data. */
export async function measureArchivedReads(
  { megabytes, rounds }: { readonly megabytes: number; readonly rounds: number },
  server: S3Server,
  delayedEndpoint: string,
): Promise<object> {
  const flags = [...withoutElections, '--archive-url', server.newUrl()];
  const cluster = await ProcessCluster.launch({ nodes: 1, flags, environment: server.environment });
  const node = cluster.node('n1');
  const sizesMb = {
    'warm-up': Math.ceil(megabytes / 8),
    archived: megabytes,
    tenfold: 10 * megabytes,
    local: megabytes,
  };
  await fill(cluster, sizesMb);

  const measure = async (place: Place, log: keyof typeof sizesMb): Promise<Measurement> => {
    const endpoint = place === 'delayed' ? delayedEndpoint : server.endpoint;
    // A new process has an empty cache, and its own peak of memory.
    await cluster.signal(node, 'SIGTERM');
    node.program = [...installedProgram, '--s3-endpoint', endpoint];
    await cluster.start(node);
    const { seconds, bytes } = await timeRead(cluster, 'warm-up', log);
    assert.equal(bytes, sizesMb[log] * 1e6);
    const [peakRssMb] = await peakRssMbOf([node]);
    const environment = { ...server.environment, AWS_ENDPOINT_URL_S3: endpoint };
    const plain = place === 'disk' ? undefined : await timePlainTransfers(server.newUrl(), bytes, environment);
    const measurement = { seconds, peakRssMb: peakRssMb!, plainSeconds: plain?.download };
    console.error(`read of ${sizesMb[log]} MB, ${place}: ${JSON.stringify(measurement)}`);
    return measurement;
  };
  const measured: Record<Place, Measurement[]> = { disk: [], bucket: [], delayed: [] };
  for (let round = 0; round < rounds; round += 1) {
    for (const at of places.keys()) {
      // Each round begins with another place.
      const place = places[(round + at) % places.length]!;
      measured[place].push(await measure(place, place === 'disk' ? 'local' : 'archived'));
    }
  }
  const delayedTenfold = figuresOf([await measure('delayed', 'tenfold')], sizesMb.tenfold);
  await cluster.stop();
  const byPlace = Object.fromEntries(places.map((place) => [place, figuresOf(measured[place], megabytes)]));
  return { megabytes, rounds, ...byPlace, delayedTenfold };
}

/** Writes the logs, and waits until all but `local` are wholly in the bucket. */
async function fill(cluster: ProcessCluster, sizesMb: Readonly<Record<string, number>>): Promise<void> {
  const sdk = await connectSdk(cluster, { deadlineMs: 120_000 });
  const ends = new Map<string, number>();
  for (const [log, megabytes] of Object.entries(sizesMb)) {
    await sdk.logs.create(log, { replicas: 1 });
    const end = await appendRandom(sdk.log(log), megabytes);
    if (log === 'local') continue;
    // Only now, so that the objects are full, as they are with a realistic age.
    await sdk.logs.change(log, { archive: { after: '1s' } });
    ends.set(log, end);
  }
  await sdk.close();
  for (const [log, end] of ends) {
    const isArchived = async (): Promise<boolean> =>
      JSON.parse(await runCommand(cluster, ['log', 'info', log, '--json'])).archive.end === end;
    await until(`the log "${log}" is archived`, isArchived, {
      timeoutMs: 1_200_000,
      pauseMs: 3000,
      check: cluster.checkRunning,
    });
  }
}
